import { type AbortOptions, type CidText, ClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import type { AccountDeps } from '../deps.ts'

/**
 * An S3 client takes an object that it can see for stored, and may then delete the original. So one that comes from the
 * history or a backup is checked first. A collection deletes a DAG as a whole, so its root tells. Throws
 * CONTENT_UNAVAILABLE.
 */
export async function assertPresent({ reader }: AccountDeps, cid: CidText, { signal }: AbortOptions): Promise<void> {
  if ((await reader.open('cluster')(parseCid(cid), { signal })) !== undefined) return
  const why = 'no peer has the content of this object any more. Fix: upload it again'
  throw new ClusterError('CONTENT_UNAVAILABLE', { cid, why })
}
