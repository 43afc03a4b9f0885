import type { MultiaddrText, PeerId } from '@cluster/interface'
import { peerFromBytes, peerToBytes } from '@cluster/interface/forms'
import { multiaddr } from '@multiformats/multiaddr'

export interface InitPeer {
  readonly peer: PeerId
  /** Its address, if the entry has one. It ends in /p2p/ID. */
  readonly address: MultiaddrText | undefined
}

/** Parses an `init_peerset` entry: a peer ID, or a multiaddress that ends in one. Returns undefined if invalid. */
export const initPeerOf = (entry: string): InitPeer | undefined => {
  try {
    if (!entry.startsWith('/')) return { peer: canonical(entry), address: undefined }
    const last = multiaddr(entry).getComponents().at(-1)
    if (last?.name !== 'p2p' || last.value === undefined) return undefined
    return { peer: canonical(last.value), address: entry }
  } catch {
    return undefined
  }
}

const canonical = (text: string): PeerId => peerFromBytes(peerToBytes(text))

/**
 * The initial voters of a new cluster: the listed peers and this one, sorted so that all peers write the same entry.
 */
export const initialVoters = (initPeerset: readonly string[], self: PeerId): readonly PeerId[] => {
  const peers = initPeerset.map((entry) => initPeerOf(entry)?.peer).filter((peer) => peer !== undefined)
  return [...new Set([...peers, self])].sort()
}
