import type { PeerId } from './pin.ts'

/**
 * Returns the holders whose replicas count, in their order. Peers that share an IPFS node have one replica between them,
 * which counts for the first. `nodeOf` returns the ID of a holder's node; a holder with an unknown node counts.
 */
export function distinctReplicas<T>(holders: Iterable<T>, nodeOf: (holder: T) => PeerId | undefined): T[] {
  const seen = new Set<PeerId>()
  return [...holders].filter((holder) => {
    const node = nodeOf(holder)
    return !node || seen.size < seen.add(node).size
  })
}
