import { ClusterError, errorText, findPeer, isClusterError, type NamedPeer, type PeerId } from '@cluster/interface'
import { parsePeerId } from '@cluster/runtime/forms'

/** The peers that a request may refer to by name. Undefined if it must use IDs, as accounts must. */
export type KnownPeers = () => readonly NamedPeer[] | undefined

export const NO_KNOWN_PEERS: KnownPeers = () => undefined

/**
 * Parses a peer's ID, name or ID prefix. A full ID is not looked up, so it need not be a member's. Throws
 * PEER_AMBIGUOUS, or BAD_REQUEST with a message that starts with `what`.
 */
export function parsePeer(what: string, text: string, known: KnownPeers, options?: { isRemoval: boolean }): PeerId {
  try {
    if (isPeerId(text)) return parsePeerId(text)
    const peers = known()
    return peers === undefined ? parsePeerId(text) : findPeer(text, peers, options).id
  } catch (cause) {
    if (!isClusterError(cause, 'BAD_REQUEST')) throw cause
    throw new ClusterError('BAD_REQUEST', { why: `${what}: ${errorText(cause)}` }, { cause })
  }
}

/**
 * Parses `user-allocations`. In a list with a valid ID, items that match no peer are ignored, because old clients rely
 * on that (docs/internals/go/rest.md#pin-options).
 */
export function parseAllocations(texts: readonly string[], known: KnownPeers): readonly PeerId[] {
  const what = 'parameter user-allocations'
  if (texts.every(isPeerId)) return texts.map((text) => parsePeerId(text))
  const isLenient = texts.some(isPeerId)
  const peers = known()
  if (!isLenient && peers === undefined)
    throw new ClusterError('BAD_REQUEST', {
      why: `${what}: ${JSON.stringify(texts.join())} is not a peer ID, such as 12D3KooW…`,
    })
  return texts.flatMap((text) => {
    try {
      return [parsePeer(what, text, () => peers)]
    } catch (err) {
      if (isLenient && isClusterError(err, 'BAD_REQUEST')) return []
      throw err
    }
  })
}

function isPeerId(text: string): boolean {
  // A name such as `11` is a valid multihash, but too short to be a key or its hash.
  if (text.length < 32) return false
  try {
    parsePeerId(text)
    return true
  } catch {
    return false
  }
}
