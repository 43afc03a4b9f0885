/**
 * A cluster peer's libp2p node, compatible with Go peers: TCP, private network, noise, yamux, identify, DHT, gossipsub.
 *
 * @example
 * ```ts
 * import { createHost } from '@cluster/host'
 * import { generateKeyPair } from '@libp2p/crypto/keys'
 *
 * const privateKey = await generateKeyPair('Ed25519')
 * const host = await createHost({ privateKey }, { listen: ['/ip4/127.0.0.1/tcp/0'] })
 * await host.start()
 * console.log(host.getMultiaddrs().length) // 1
 * await host.stop()
 * ```
 */

export { BandwidthCounter } from './bandwidth.ts'
export { defaultPubSubConfig, type HostConfig, type PubSubConfig } from './config.ts'
export { secretFingerprint } from './fingerprint-nonce.ts'
export { createHost, type HostDeps, startHost } from './host.ts'
export { instanceAgent, onDuplicateIdentity } from './instances.ts'
export { type JoinCall, type JoinClient, type JoinListener, type JoinRequest, joinClient } from './join-exchange.ts'
export { MdnsDiscovery } from './mdns.ts'
export { fastNoise } from './noise-crypto.ts'
export { privateNetwork } from './private-network.ts'
export { HostPubSub } from './pubsub.ts'
export { type RelayOptions, Relays } from './relay/relays.ts'
export type { Host, HostServices } from './services.ts'
export { pacedYamux } from './yamux/index.ts'
