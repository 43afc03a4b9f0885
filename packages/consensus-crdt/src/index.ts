/**
 * The crdt consensus provider of IPFS Cluster: replicates the pinset without a leader.
 *
 * @example
 * ```ts
 * import { crdtConsensus } from '@cluster/consensus-crdt'
 * import { createPeer } from '@cluster/core'
 * import { createHost, HostPubSub } from '@cluster/host'
 * import { pinOf } from '@cluster/interface'
 * import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
 * import { generateKeyPair } from '@libp2p/crypto/keys'
 *
 * const libp2p = await createHost({ privateKey: await generateKeyPair('Ed25519') }, { listen: ['/ip4/127.0.0.1/tcp/0'] })
 * await libp2p.start()
 * const consensus = crdtConsensus({ libp2p, folder: `${process.env.FOLDER}/crdt`, settings: { trustedPeers: [] } })
 * const config = embeddedConfig.parse({ folder: `${process.env.FOLDER}/ipfs`, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
 * const ipfs = new EmbeddedConnector({ config })
 * const peer = await createPeer({ libp2p, consensus, ipfs, pubsub: new HostPubSub(libp2p) })
 * await peer.cluster.pin(pinOf('bafkqabtimvwgy3yk'))
 * console.log(peer.session.info().heads.length) // 1
 * await peer.stop()
 * await libp2p.stop()
 * ```
 */

export { watchClusterName } from './cluster-name.ts'
export { assertCompleteDag, assertIntactDag } from './dag-level.ts'
export { CrdtFolder } from './folder.ts'
export type { GossipHost } from './libp2p-transport.ts'
export { type CrdtOptions, crdtConsensus } from './provider.ts'
export { type CrdtSettings, crdtInit, crdtSection, crdtSettingsOf } from './section.ts'
export { type CrdtInfo, CrdtState, type CrdtStateOptions, importState } from './state.ts'
