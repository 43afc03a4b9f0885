import type { Release } from '../../src/common/rpc/release.ts'
import { lacking } from '../../src/common/rpc/supplied.ts'
import type { Peer, World } from './world.ts'

/** Makes the other peers take `peer` for a release that has no replica reports. */
export function actAs(world: World, peer: Peer, release: Extract<Release, 'go' | '1.0.0-format2'>): void {
  const refuse = () => {
    throw lacking('unknown')
  }
  Object.assign(
    peer.local,
    { replicaReport: refuse },
    release === 'go' && { explain: refuse, blockGet: refuse, pullBlocks: refuse },
  )
  for (const { deps } of world.peers.values()) {
    const of = deps.releases.of.bind(deps.releases)
    deps.releases.of = async (id, options) => (id === peer.id ? release : of(id, options))
  }
}
