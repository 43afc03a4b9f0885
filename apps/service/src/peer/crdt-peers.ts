import type { Host } from '@cluster/host'
import type { Logger } from '@cluster/interface'
import { CRDT_PEER_TEXT, isCrdtPeer } from '@cluster/peerstore'

const REPORTED_MAX = 1_000

/** Makes a raft peer warn once about each crdt peer that shares its secret. Call this before the host starts. */
export function reportCrdtPeers(host: Pick<Host, 'addEventListener'>, logger: Logger): void {
  const reported = new Set<string>()
  host.addEventListener('peer:identify', ({ detail: { peerId, protocols } }) => {
    const peer = peerId.toString()
    if (!isCrdtPeer(protocols) || reported.has(peer) || reported.size >= REPORTED_MAX) return
    reported.add(peer)
    logger.warn(`${peer}: ${CRDT_PEER_TEXT}`)
  })
}
