/**
 * Connects a cluster peer to a Kubo daemon over its HTTP RPC API.
 *
 * @example
 * ```ts
 * import { pinOf } from '@cluster/interface'
 * import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
 *
 * const config = ipfsHttpConfig.parse({ node_multiaddress: process.env.KUBO })
 * const kubo = new KuboConnector({ config })
 * await kubo.pin(pinOf('bafkqabtimvwgy3yk'))
 * for await (const { cid } of kubo.pinLs()) console.log(cid) // bafkqabtimvwgy3yk
 * await kubo.stop()
 * ```
 */

export { type IpfsHttpConfig, ipfsHttpConfig } from './config.ts'
export { KuboConnector, type KuboConnectorOptions, type KuboFacts } from './connector.ts'
