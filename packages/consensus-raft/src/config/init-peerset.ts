import type { MultiaddrText, PeerId } from '@cluster/interface'
import { peerFromBytes, peerToBytes } from '@cluster/runtime/forms'
import { multiaddr } from '@multiformats/multiaddr'

export interface InitPeer {
  readonly peer: PeerId
  /** The peer's address, ending in /p2p/ID. Undefined if the `init_peerset` entry is only a peer ID. */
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
 * Returns the initial voters of a new cluster: the peers in `initPeerset` plus this peer. They are sorted so that every
 * peer writes the same first log entry.
 */
export const initialVoters = (initPeerset: readonly string[], self: PeerId): readonly PeerId[] => {
  const peers = initPeerset.map((entry) => initPeerOf(entry)?.peer ?? entry)
  return [...new Set([...peers, self])].sort()
}
