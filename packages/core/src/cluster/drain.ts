import {
  type AbortOptions,
  ClusterError,
  type DrainOptions,
  isEverywhere,
  type PeerDrain,
  type PeerId,
  type Pin,
  PinType,
} from '@cluster/interface'
import { givePinsAway } from './giving-away.ts'
import type { ClusterParts } from './parts.ts'
import { needsOfPins } from './repinning.ts'
import { FOR_GOOD } from './upkeep.ts'

/**
 * Moves the pins of a peer to other peers. The peer stays a member, and gets no new pins from now on. If this is
 * interrupted, the next call moves the remaining pins. With `isDryRun` nothing changes, and the answer is the number of
 * pins that others would get. Throws NOT_A_MEMBER, PEER_NEEDED, DISK_FAILED.
 */
export async function* drainPeer(
  parts: ClusterParts,
  peer: PeerId,
  { isForced = false, isDryRun = false, ...options }: DrainOptions & AbortOptions = {},
): AsyncIterable<readonly PeerDrain[]> {
  mustBeMember(parts, peer)
  const lack = await needsOfPins(parts, peer, options)
  if (lack.pins > 0 && !isForced && !isDryRun) throw new ClusterError('PEER_NEEDED', { peer, ...lack })
  if (!isDryRun) await parts.upkeep.say('drain', peer, FOR_GOOD)
  let everywhere = 0
  for await (const pins of parts.state.list(options)) everywhere += pins.filter(isOnAll).length
  if (isDryRun) {
    yield [{ moved: 0, pending: lack.held - lack.pins, short: lack.pins, why: lack.why, everywhere }]
    return
  }
  let progress: PeerDrain = { moved: 0, pending: 0, short: 0, why: lack.why, everywhere }
  yield [progress]
  for await (const given of givePinsAway(parts, peer, { waits: true, ...options })) {
    progress = { ...progress, ...given }
    yield [progress]
  }
}

/** Meta pins have no allocations either, but no peer pins them. */
const isOnAll = (pin: Pin): boolean => isEverywhere(pin) && pin.type !== PinType.meta

export function mustBeMember({ consensus }: ClusterParts, peer: PeerId): void {
  if (!consensus.peers().includes(peer)) throw new ClusterError('NOT_A_MEMBER', { peer })
}
