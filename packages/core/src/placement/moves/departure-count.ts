import { ClusterError, type JobProgress, type PeerId, type Stall } from '@cluster/interface'
import type { PlacementDeps } from '../deps.ts'
import type { Departure } from '../reconciler/departure.ts'
import { outageOf } from '../reconciler/obstacles.ts'
import type { Count } from './progress.ts'

const FINAL_CHECK: Stall = {
  cause: 'uploads to or through the peer must finish, and then the other members read the replicas that remain',
  fix: 'Wait, or stop adding content for a moment. `ipfs-cluster-ctl peers check` names the pins that are missing.',
}

/** Counts the pins of a peer that is being drained or removed. */
export class DepartureCounter {
  /** The highest number of pins seen allocated to the peer. */
  total: number
  readonly #deps: PlacementDeps
  readonly #peer: PeerId

  constructor(deps: PlacementDeps, peer: PeerId, first: Departure) {
    this.#deps = deps
    this.#peer = peer
    this.total = first.allocated
  }

  /**
   * The fields that the updates of a drain and of a removal share. `unread` is the number of pins whose remaining
   * replicas the final check has yet to read.
   */
  updateOf(departure: Departure, progressOf?: (count: Count) => JobProgress, unread = 0) {
    const { allocated, unplaced, movable, arriving, uncovered, stuck, obstacle, copies } = departure
    this.total = Math.max(this.total, allocated)
    const left = Math.max(uncovered.count, movable, unread)
    // A pin that has enough replicas without the peer stays allocated to it only until they have been read.
    const reading = Math.max(unread, movable - unplaced - arriving - uncovered.count)
    const suspect = outageOf(this.#deps.holdings.reports, this.#peer) ?? (left === 0 ? FINAL_CHECK : undefined)
    return {
      moved: this.total - unplaced,
      pending: left,
      ...(reading > 0 && { reading }),
      ...shortageOf(departure),
      ...progressOf?.({ completed: this.total - allocated, left, reading, copies, stuck, obstacle, suspect }),
    }
  }
}

export const shortageOf = ({ short }: Departure) => ({ short: short.count, why: short.examples[0]?.why ?? '' })

/** Whether an operator has undone the drain or removal of a member. */
export const isUndone = ({ adminStates, peerSet }: PlacementDeps, what: 'drain' | 'leave', peer: PeerId): boolean =>
  !adminStates.has(what, peer) && peerSet.storagePeers().includes(peer)

export function assertNotNeeded(peer: PeerId, { short }: Departure): void {
  const [first] = short.examples
  if (first !== undefined)
    throw new ClusterError('PEER_NEEDED', { peer, pins: short.count, cid: first.cid, why: first.why })
}
