import { lacking } from '@cluster/peer-kit/harness'
import type { Peer, World } from './world.ts'

/** Makes the other peers take `peer` for a Go peer. */
export function actAsGo(world: World, peer: Peer): void {
  const refuse = () => {
    throw lacking('unknown')
  }
  Object.assign(peer.local, { replicaReport: refuse, explain: refuse, blockGet: refuse, pullBlocks: refuse })
  for (const { deps } of world.peers.values()) {
    const of = deps.releases.of.bind(deps.releases)
    deps.releases.of = async (id, options) => (id === peer.id ? 'go' : of(id, options))
  }
}
