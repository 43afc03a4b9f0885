import { parseBackupLine } from '@cluster/accounts'
import { accountLineOf } from '@cluster/core'
import type { Pin } from '@cluster/interface'

type Factors = Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'>

/** Changes the replication factors in the record of a pin request. Returns undefined for the record of a pin. */
export function withRequestFactors(
  record: Uint8Array,
  change: <T extends Factors>(request: T) => T,
): Uint8Array | undefined {
  const value = accountLineOf(record)
  if (value === undefined) return undefined
  const line = parseBackupLine(value)
  return 'request' in line ? Buffer.from(JSON.stringify({ ...line, request: change(line.request) })) : record
}
