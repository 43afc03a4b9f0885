import { formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { about, multiaddresses, positiveInt, refuseKey, wholeNumber, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'
import { defaultHostConfig, defaultPubSubConfig, type HostConfig } from './config.ts'
import { clusterSecret } from './secret.ts'

export { parseSecret } from './secret.ts'

const connectionManager = about(
  z.strictObject({
    high_water: about(
      positiveInt,
      'Most connections. Beyond that new ones are refused, and idle connections are closed.',
      'It has to be larger than the number of peers, since each is connected with all others.',
      'More: more memory, if so many come.',
    ),
    low_water: withoutEffect(positiveInt, 'a peer always keeps a connection to each member', 'high_water'),
    grace_period: withoutEffect(positiveDuration, 'only idle connections are closed, whatever their age'),
  }),
  'How many connections this peer has to others.',
)

const OF_SYSTEM = 'the limits of the system count, such as those of `ulimit` or of a container'
const resourceManager = about(
  z.strictObject({
    enabled: withoutEffect(z.boolean().prefault(false), OF_SYSTEM),
    memory_limit_bytes: withoutEffect(wholeNumber.prefault(0), OF_SYSTEM),
    file_descriptors_limit: withoutEffect(wholeNumber.prefault(0), OF_SYSTEM),
  }),
  'Limits of libp2p in Go.',
)

const pubsub = about(
  z.strictObject({
    seen_messages_ttl: about(
      positiveDuration.prefault(formatGoDuration(defaultPubSubConfig.seenMessagesTtlMs)),
      'How long a peer remembers which messages it has had, so that it passes each on once.',
      'Longer: more memory. Shorter than a message travels: it is passed on again.',
    ),
    heartbeat_interval: about(
      positiveDuration.prefault(formatGoDuration(defaultPubSubConfig.heartbeatIntervalMs)),
      'How often a peer looks to whom it passes messages on, and tells others which it has.',
      'Longer: the way round a failed peer is found later. Shorter: more traffic.',
    ),
    d_factor: about(
      positiveInt,
      'A peer passes messages on to about 6 times so many others.',
      'More: each message arrives in more copies. Fewer: it takes more steps, and a lost message is found later.',
    ),
    history_gossip: about(
      positiveInt,
      'For how many heartbeats others are told of a message. At most `history_length` count.',
      'More: more traffic. Fewer: lost messages are found less often.',
    ),
    history_length: about(
      positiveInt,
      'For how many heartbeats a message is kept for peers that ask for it.',
      'More: more memory. Fewer: a peer that asks late gets nothing.',
    ),
    flood_publish: about(
      z.boolean().prefault(defaultPubSubConfig.floodPublish),
      "Whether this peer sends its own messages to all others at once. They arrive sooner, and cost this peer's line more.",
    ),
  }),
  'How the metrics of the peers travel: each peer passes on what it hears.',
)

const connectionManagerInit = { high_water: defaultHostConfig.connectionsMax, low_water: 100, grace_period: '2m0s' }
const resourceManagerInit = { enabled: true, memory_limit_bytes: 0, file_descriptors_limit: 0 }
const pubsubInit = {
  d_factor: defaultPubSubConfig.dFactor,
  history_gossip: defaultPubSubConfig.historyGossip,
  history_length: defaultPubSubConfig.historyLength,
}

/** The keys of section `cluster` of service.json that the host uses. */
export const hostKeys = z.object({
  secret: about(
    clusterSecret.meta({ secret: true }).prefault(''),
    'Key of the private network: 64 hexadecimal digits, the same on all peers.',
    'Any peer with the secret can connect. Empty: every peer can. `init` writes a new one.',
  ),
  listen_multiaddress: about(
    multiaddresses,
    'Where this peer listens for others: one address, or several. Only TCP is spoken; others are passed over.',
  ),
  announce_multiaddress: about(
    multiaddresses.prefault([]),
    'Where others reach this peer, if that is not where it listens, as behind a mapping to another port.',
    'Empty: all addresses of this machine are told.',
  ),
  no_announce_multiaddress: about(
    multiaddresses.prefault([]),
    'Addresses that others are never told, and whole networks, such as `/ip4/10.0.0.0/ipcidr/8`.',
  ),
  enable_relay_hop: withoutEffect(z.boolean().prefault(false), 'a peer relays no connections of others'),
  connection_manager: connectionManager.prefault(connectionManagerInit),
  resource_manager: resourceManager.prefault(resourceManagerInit),
  pubsub: pubsub.prefault(pubsubInit),
  dial_peer_timeout: about(
    positiveDuration.prefault(formatGoDuration(defaultHostConfig.dialTimeoutMs)),
    'How long connecting with one address of a peer may take.',
    'Longer: an address that is dead holds up the next one. Shorter than a slow line needs: the peer is not reached.',
  ),
  mdns_interval: about(
    goDuration.prefault('10s'),
    '`0s`: peers in the local network are not looked for. With any other value they are, every 10 seconds.',
  ),
})
export type HostKeys = z.output<typeof hostKeys>

/** What `init` writes for the keys that have another default if they are missing. */
export const hostInit = {
  listen_multiaddress: ['/ip4/0.0.0.0/tcp/9096', '/ip6/::/tcp/9096', '/ip4/0.0.0.0/udp/9096/quic'],
  enable_relay_hop: true,
} satisfies z.input<typeof hostKeys>

export function checkHostKeys(ctx: z.core.ParsePayload<HostKeys>): void {
  const { listen_multiaddress, connection_manager } = ctx.value
  if (listen_multiaddress.length === 0) refuseKey(ctx, 'listen_multiaddress', 'is undefined: name one address at least')
  else if (!listen_multiaddress.some((address) => /\/tcp\/\d+$/.test(address)))
    refuseKey(ctx, 'listen_multiaddress', 'has no address that others can reach: write one as /ip4/0.0.0.0/tcp/9096')
  if (connection_manager.low_water > connection_manager.high_water)
    refuseKey(ctx, 'connection_manager', 'low_water is larger than high_water')
}

export function hostConfigOf(keys: HostKeys): HostConfig {
  const { pubsub } = keys
  return {
    listen: keys.listen_multiaddress,
    announce: keys.announce_multiaddress,
    noAnnounce: keys.no_announce_multiaddress,
    secret: keys.secret,
    mdns: keys.mdns_interval > 0,
    dialTimeoutMs: keys.dial_peer_timeout,
    connectionsMax: keys.connection_manager.high_water,
    pubsub: {
      heartbeatIntervalMs: pubsub.heartbeat_interval,
      dFactor: pubsub.d_factor,
      historyGossip: pubsub.history_gossip,
      historyLength: pubsub.history_length,
      floodPublish: pubsub.flood_publish,
      seenMessagesTtlMs: pubsub.seen_messages_ttl,
    },
  }
}
