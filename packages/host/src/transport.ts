/** The layers below yamux, for a libp2p node that needs neither gossipsub nor the DHT. */

export { listenersAmong } from './addresses.ts'
export { batchedWrites } from './batched-connection.ts'
export { buildLibp2p } from './build-libp2p.ts'
export { fastNoise } from './noise-crypto.ts'
export { type RelayOptions, Relays } from './relay/relays.ts'
