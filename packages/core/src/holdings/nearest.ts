import type { PeerId } from '@cluster/interface'
import { nearestFirst } from '@cluster/runtime'

/** The other members, in the order in which the tracker asks them. It does so for every pin that is not local. */
export function nearestOf(members: () => readonly PeerId[], self: PeerId): () => readonly PeerId[] {
  let known: readonly PeerId[] = []
  let others: readonly PeerId[] = []
  return () => {
    const current = members()
    if (current.length !== known.length || current.some((peer, i) => peer !== known[i])) {
      known = [...current]
      others = nearestFirst(current, self)
    }
    return others
  }
}
