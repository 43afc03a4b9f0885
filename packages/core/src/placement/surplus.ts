/** Which replicas a pin keeps when its replication factor is lowered. The reconciler drops the last allocations. */

import { hash } from 'node:crypto'
import { type AbortOptions, isEverywhere, type PeerId, type Pin } from '@cluster/interface'
import { isUp } from '../holdings/up.ts'
import type { MoveDeps } from './deps.ts'
import { hasSurplus } from './reconciler/pending-copies.ts'
import { writeAllocations } from './reconciler/runner.ts'

const WRITES_MAX = 64

export type Named = Pick<Pin, 'cid' | 'name'>

const rankOf = (deps: MoveDeps, peer: PeerId): number => (isUp(deps, peer) ? Number(deps.capacity.isFull(peer)) : 2)

/**
 * Peers that are full or down come last. The others are in an order that differs from pin to pin, so that all peers get
 * space back. The versions of a name share their blocks, so they have the same order.
 */
function bestFirst(deps: MoveDeps, peers: readonly PeerId[], { cid, name }: Named): readonly PeerId[] {
  const keyOf = (peer: PeerId) => `${rankOf(deps, peer)} ${hash('sha256', `${name || cid} ${peer}`)}`
  return peers.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

/**
 * The holders of a pin, best first, if they are enough for `edited`, and `allocate` must not choose among them. It could
 * keep only one that is down, or refuse the full ones. And a Go peer unpins as soon as it loses its allocation, so only
 * the reconciler may take that away, once it has had the other replicas read.
 */
export function holdersToKeep(deps: MoveDeps, pin: Pin, edited: Pin): readonly PeerId[] | undefined {
  const holders = deps.peerSet.storagePeers().filter((peer) => isEverywhere(pin) || pin.allocations.includes(peer))
  if (holders.length < edited.replicationFactorMin) return undefined
  const isLowered = holders.length > edited.replicationFactorMax
  const needsCare = (peer: PeerId) =>
    rankOf(deps, peer) > 0 || (isLowered && deps.holdings.reports.get(peer)?.kind === 'go')
  return holders.some(needsCare) ? bestFirst(deps, holders, edited) : undefined
}

/**
 * Reorders the allocations of pins that have too many. The account log lists the holders of a request in the order of
 * the members, so the same peers would keep everything. No peer loses its allocation here.
 */
export async function spreadSurplus(deps: MoveDeps, pins: readonly Named[], options: AbortOptions): Promise<void> {
  const reorder = async (named: Named) => {
    const pin = await deps.state.get(named.cid)
    if (pin === undefined || !hasSurplus(pin)) return
    const allocations = bestFirst(deps, pin.allocations, named)
    if (`${allocations}` !== `${pin.allocations}`) await writeAllocations(deps, pin, { allocations }, options)
  }
  for (let at = 0; at < pins.length; at += WRITES_MAX) await Promise.all(pins.slice(at, at + WRITES_MAX).map(reorder))
}
