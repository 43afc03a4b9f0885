import { type AbortOptions, ClusterError, errorText, type PeerId, type PeerRemoval } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { givePinsAway } from './giving-away.ts'
import type { ClusterParts } from './parts.ts'
import { needsOfPins, vacate } from './repinning.ts'

const ANSWER_LIMIT_MS = 10_000

/** Gives the pins of a peer to others, and removes it without waiting for the copies. Go clients expect it so. */
export async function removePeer(parts: ClusterParts, peer: PeerId, options: AbortOptions = {}): Promise<void> {
  mustNotBeLast(parts, peer)
  if (parts.consensus.peers().includes(peer)) await drained(vacate(parts, peer, options))
  await takeOut(parts, peer, options)
}

/**
 * Removes a peer without losing copies. A peer that can be reached stays until others hold its pins. An unreachable
 * peer is removed at once, and its pins are copied from the peers that are left.
 */
export async function* removalOf(
  parts: ClusterParts,
  peer: PeerId,
  { isForced = false, ...options }: { isForced?: boolean } & AbortOptions = {},
): AsyncIterable<readonly PeerRemoval[]> {
  const { consensus } = parts
  mustNotBeLast(parts, peer)
  if (!consensus.peers().includes(peer)) throw new ClusterError('NOT_A_MEMBER', { peer })
  const isThere = await canBeReached(parts, peer, options)
  const lack = await needsOfPins(parts, peer, options)
  if (lack.pins > 0 && isThere && !isForced) throw new ClusterError('PEER_NEEDED', { peer, ...lack })
  const progress: PeerRemoval = { isRemoved: false, moved: 0, pending: 0, short: 0, why: lack.why }
  if (!isThere) {
    await takeOut(parts, peer, options)
    progress.isRemoved = true
  }
  const waits = isThere && !isForced
  for await (const given of givePinsAway(parts, peer, { waits, ...options })) {
    Object.assign(progress, given)
    yield [{ ...progress }]
  }
  if (isThere) await takeOut(parts, peer, options)
  yield [{ ...progress, isRemoved: true }]
}

function mustNotBeLast({ consensus }: ClusterParts, peer: PeerId): void {
  const members = consensus.peers()
  if (members.length === 1 && members[0] === peer) throw new ClusterError('LAST_PEER', {})
}

async function takeOut(
  { consensus, addresses, logger }: ClusterParts,
  peer: PeerId,
  options: AbortOptions,
): Promise<void> {
  await consensus.rmPeer(peer, options)
  // If this fails, the peer is removed all the same.
  await addresses.forget(peer).catch((err: unknown) => logger.error(errorText(err)))
}

async function canBeReached(
  { self, remote, clock }: ClusterParts,
  peer: PeerId,
  options: AbortOptions,
): Promise<boolean> {
  if (peer === self) return true
  try {
    await within(clock, ANSWER_LIMIT_MS, options, (to) => remote.id(peer, to))
    return true
  } catch {
    options.signal?.throwIfAborted()
    return false
  }
}

async function drained(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) {
    // Only the end matters here.
  }
}
