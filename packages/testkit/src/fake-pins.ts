import {
  ClusterError,
  finderOf,
  isUnderReplicated,
  type PeerInfo,
  type Pin,
  type PinCriteria,
  type PinListOptions,
  PinType,
  type ReplicaCount,
} from '@cluster/interface'

/** The result of `pin update`: the CID of `pin` with the options of `source`. */
export function updated(pin: Pin, source: Pin): Pin {
  if (source.type !== PinType.data) throw new ClusterError('PIN_INVALID', { why: 'this pin type cannot be updated' })
  return {
    ...source,
    cid: pin.cid,
    pinUpdate: source.cid,
    name: pin.name || source.name,
    expireAt: pin.expireAt ?? source.expireAt,
  }
}

/** Allocates a pin to the first peers in `members`. If the pin has no replication factor, -1 (all peers) is used. */
export function allocated(pin: Pin, members: readonly PeerInfo[]): Pin {
  const factors = pin.replicationFactorMin === 0 ? { replicationFactorMin: -1, replicationFactorMax: -1 } : {}
  const result = { ...pin, ...factors }
  const holders = result.replicationFactorMin < 0 ? [] : members.slice(0, result.replicationFactorMax)
  return { ...result, allocations: holders.map(({ id }) => id) }
}

/**
 * Whether a pin with this replica count matches the filters in `options`. A pin without a count is treated as healthy.
 */
export function isSelected(count: ReplicaCount | undefined, options: PinListOptions): boolean {
  if (options.isUnavailable) return count?.confirmed === 0
  return !options.isUnderReplicated || (count !== undefined && isUnderReplicated(count))
}

/** Whether a listing has to yield the pin. The fake leaves out all others, so that a test notices wrong criteria. */
export const meetsCriteria = (pin: Pin, { name, metadata = [], since, until, text = '' }: PinCriteria): boolean =>
  (name === undefined || pin.name.toLowerCase() === name.toLowerCase()) &&
  metadata.every(([key, value]) => pin.metadata[key] === value) &&
  (since === undefined || (pin.timestamp ?? 0n) >= since) &&
  (until === undefined || (pin.timestamp ?? 0n) <= until) &&
  [pin.name, pin.cid, ...Object.entries(pin.metadata).flat()].some(finderOf(text))
