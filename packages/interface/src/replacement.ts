import { type CidText, isEverywhere, type Pin } from './pin.ts'
import { type GlobalPinInfo, TrackerStatus } from './status.ts'

/**
 * The metadata of a pin that will be replaced: `OLD_CID NEW_CID`. The old pin is removed once enough peers hold the new
 * one. Go peers keep metadata without looking at it.
 */
const KEY = 'pin-replaced-by'

/** The CID that will replace this pin. Undefined if it stays. */
export function successorOf({ cid, metadata }: Pick<Pin, 'cid' | 'metadata'>): CidText | undefined {
  // An update copies the metadata to the pin of another CID. That one is not to be replaced, so that the old CID is
  // compared.
  const [replaced, by] = (metadata[KEY] ?? '').split(' ')
  return replaced === cid ? by : undefined
}

/** Marks a pin as to be replaced by `by`. Undefined takes the mark away. */
export function withSuccessor(pin: Pin, by: CidText | undefined): Pin {
  const { [KEY]: _, ...metadata } = pin.metadata
  return { ...pin, metadata: by === undefined ? metadata : { ...metadata, [KEY]: `${pin.cid} ${by}` } }
}

const SECOND = 1_000_000_000n
const HOPELESS: ReadonlySet<TrackerStatus> = new Set([
  TrackerStatus.clusterError,
  TrackerStatus.pinError,
  TrackerStatus.unpinned,
])

/**
 * Whether enough peers hold a pin. `fault` is set if that cannot happen any more, and says why. A pin on every peer
 * must be held by all peers that answer.
 */
export function replicationStatusOf(pin: Pin, { peerMap }: GlobalPinInfo): { isHeld: boolean; fault?: string } {
  const peers = [...peerMap.values()].filter(({ status }) => status !== TrackerStatus.remote)
  const answering = peers.filter(({ status }) => status !== TrackerStatus.clusterError)
  const needed = isEverywhere(pin) ? answering.length : Math.min(pin.replicationFactorMin, pin.allocations.length)
  // A peer that has not received the new pin yet may report an older pin of the same CID, for example a direct one. It
  // has an older time. Times are compared in seconds, since peers do not keep more.
  const since = (pin.timestamp ?? 0n) / SECOND
  const holders = answering.filter(
    ({ status, timestamp = 0n }) => status === TrackerStatus.pinned && timestamp / SECOND >= since,
  )
  if (holders.length >= Math.max(1, needed)) return { isHeld: true }
  const failed = peers.filter(({ status }) => HOPELESS.has(status))
  if (peers.length - failed.length >= Math.max(1, needed)) return { isHeld: false }
  return { isHeld: false, fault: failed.map(({ peername, error }) => `${peername}: ${error || 'unpinned'}`).join('; ') }
}
