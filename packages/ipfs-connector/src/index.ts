/**
 * Connects a cluster peer to IPFS: either to a Kubo daemon over its RPC API (`KuboConnector`), or to an in-process node
 * (`@cluster/ipfs-connector/embedded`). Both implement the same interface.
 *
 * @example
 * ```ts
 * import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
 * import { pinOf } from '@cluster/interface'
 *
 * const config = embeddedConfig.parse({ folder: process.env.FOLDER, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
 * const ipfs = new EmbeddedConnector({ config })
 * await ipfs.start()
 * await ipfs.pin(pinOf('bafkqabtimvwgy3yk'))
 * for await (const { cid } of ipfs.pinLs()) console.log(cid) // bafkqabtimvwgy3yk
 * await ipfs.stop()
 * ```
 */

export { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
export { bytesOf, type EmbeddedConfig, embeddedConfig, embeddedSection } from './embedded/config.ts'
export { INITIAL_ROUTERS } from './embedded/network-defaults.ts'
