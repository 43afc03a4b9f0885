/** The layers between TCP and yamux, for a libp2p node that needs neither gossipsub nor the DHT. */

export { batchedWrites } from './batched-connection.ts'
export { fastNoise } from './noise-crypto.ts'
