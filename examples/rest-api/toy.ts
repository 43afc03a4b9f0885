// A fake cluster that keeps its pins in a map.
import { type ClusterApi, ClusterError, type Pin, type PinOptions, pinOf, type StateChange } from '@cluster/interface'

const pinset = new Map<string, Pin>()
/** Every change since startup. The position in this array stands in for the raft log index. */
const log: StateChange[] = []
const waiting = new Set<() => void>()
const changed = (change: StateChange): void => {
  log.push(change)
  for (const wake of waiting) wake()
  waiting.clear()
}
const stored = (cid: string): Pin => {
  const pin = pinset.get(cid)
  if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  return pin
}

const add = (pin: Pin): Pin => {
  const stamped = { ...pin, timestamp: BigInt(Date.now()) * 1_000_000n }
  pinset.set(pin.cid, stamped)
  changed({ type: 'pin', index: log.length + 1, pin: stamped })
  return stamped
}

/** A request for any other operation gets status 501. */
export const cluster = {
  version: () => '0.0.1-toy',
  // The API reports with every read how stale the pinset may be. This fake cluster has no replication, so the age of
  // its pinset is always 0.
  stateAge: () => ({ appliedIndex: log.length, ageMs: 0 }),
  readBarrier: async () => {},
  pin: async (pin) => add(pin),
  pinPath: async (path: string, options: PinOptions) => {
    const [, , cid = ''] = path.split('/')
    return add(pinOf(cid, options))
  },
  pinGet: async (cid) => stored(cid),
  unpin: async (cid) => {
    const pin = stored(cid)
    pinset.delete(cid)
    changed({ type: 'unpin', index: log.length + 1, cid })
    return pin
  },
  changes: async function* ({ since = log.length, signal } = {}) {
    for (let at = since; !signal?.aborted;) {
      const batch = log.slice(at)
      at += batch.length
      if (batch.length > 0) yield batch
      else
        await new Promise<void>((resolve) => {
          waiting.add(resolve)
          signal?.addEventListener('abort', () => resolve(), { once: true })
        })
    }
  },
  // The API yields pins in arrays rather than one by one, to avoid one promise per pin.
  pins: async function* (filter, { after = '' } = {}) {
    yield [...pinset.values()].filter((pin) => (pin.type & filter) !== 0 && pin.cid > after)
  },
} satisfies Partial<ClusterApi>
