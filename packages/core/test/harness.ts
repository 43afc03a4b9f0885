/** What the tests of other packages take from this one. It is neither built nor published. */
export { InFlight } from '../src/placement/allocator/in-flight.ts'
export { StoppedBackups } from '../src/status/stopped-backups.ts'
export { addressOf, clusterNetwork } from './sim/cluster-network.ts'
export { type Endpoint, Network } from './sim/network.ts'
export { jsonMetrics, PEERS, peerIdAt, World } from './support/world.ts'
