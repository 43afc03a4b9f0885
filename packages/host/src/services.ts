import type { GossipSub } from '@libp2p/gossipsub'
import type { Identify } from '@libp2p/identify'
import type { Libp2p } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import type { Ping } from '@libp2p/ping'
import type { Carrier } from './carrier/index.ts'
import type { OptionalListeners } from './web-sockets.ts'

export type HostServices = {
  carrier: Pick<Carrier, 'carry'>
  identify: Identify
  pubsub: GossipSub
  lanDht: KadDHT
  wanDht: KadDHT
  ping: Ping
  optionalListeners?: OptionalListeners
}
export type Host = Libp2p<HostServices>
