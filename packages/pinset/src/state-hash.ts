import { createHash } from 'node:crypto'
import type { AbortOptions, StateReader } from '@cluster/interface'
import { storedPinJson } from '@cluster/interface'

/** A hash of the whole pinset, for tests. It is equal on two peers if they have the same pins. */
export const stateHash = async (state: StateReader, options: AbortOptions = {}): Promise<string> => {
  const hash = createHash('sha256')
  for await (const pins of state.list(options)) {
    for (const pin of pins) hash.update(`${storedPinJson(pin)}\n`)
  }
  return hash.digest('hex')
}
