import { formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { about, multiaddresses, positiveInt, refuseKey, wholeNumber, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'
import { listenersAmong } from './addresses.ts'
import { defaultHostConfig, defaultPubSubConfig, type HostConfig } from './config.ts'
import { clusterSecret } from './secret.ts'

export { isDialable, type ListenObstacle, listenObstacle } from './addresses.ts'
export { secretFingerprint } from './fingerprint-nonce.ts'
export { parseSecret } from './secret.ts'

const connectionManager = about(
  z.strictObject({
    high_water: about(
      positiveInt,
      'Maximum number of connections. Above this limit, new connections are rejected and idle ones are closed.',
      'The limit must be larger than the number of peers, since every peer connects to all others.',
      'Higher values use more memory if that many connections are opened.',
    ),
    low_water: withoutEffect(positiveInt, 'a peer always keeps a connection to each member', 'high_water'),
    grace_period: withoutEffect(positiveDuration, 'only idle connections are closed, regardless of their age'),
  }),
  'Limits on the number of connections to other peers.',
)

const SYSTEM_LIMITS = 'only operating system limits apply, such as those of `ulimit` or of a container'
const resourceManager = about(
  z.strictObject({
    enabled: withoutEffect(z.boolean().prefault(false), SYSTEM_LIMITS),
    memory_limit_bytes: withoutEffect(wholeNumber.prefault(0), SYSTEM_LIMITS),
    file_descriptors_limit: withoutEffect(wholeNumber.prefault(0), SYSTEM_LIMITS),
  }),
  'Resource limits of go-libp2p.',
)

const pubsub = about(
  z.strictObject({
    seen_messages_ttl: about(
      positiveDuration.prefault(formatGoDuration(defaultPubSubConfig.seenMessagesTtlMs)),
      'How long a peer remembers the messages it has seen, so that it forwards each only once.',
      'A longer time uses more memory. If the time is too short for a message to reach all peers, messages are forwarded more than once.',
    ),
    heartbeat_interval: about(
      positiveDuration.prefault(formatGoDuration(defaultPubSubConfig.heartbeatIntervalMs)),
      'How often a peer maintains its gossip mesh and tells other peers which recent messages it can send them.',
      'With a longer interval, it takes longer to route messages around a failed peer. A shorter interval causes more traffic.',
    ),
    d_factor: about(
      positiveInt,
      'Multiplier for the size of the gossip mesh: each peer forwards messages to about 6 × `d_factor` other peers.',
      'Higher values cause more duplicate messages. With lower values, messages take more hops and lost messages are detected later.',
    ),
    history_gossip: about(
      positiveInt,
      'How long a peer advertises a message to other peers, counted in gossip heartbeats. It is capped at `history_length`.',
      'Higher values cause more traffic; lower values recover fewer lost messages.',
    ),
    history_length: about(
      positiveInt,
      'How long a peer caches a message for other peers that request it, counted in gossip heartbeats.',
      'Higher values use more memory; with lower values, late requests cannot be served.',
    ),
    flood_publish: about(
      z.boolean().prefault(defaultPubSubConfig.floodPublish),
      'Whether this peer sends its own messages directly to all other peers. Doing so lowers latency but uses more bandwidth on this peer.',
    ),
  }),
  'Settings for gossipsub, over which peers exchange their metrics.',
)

const connectionManagerInit = { high_water: defaultHostConfig.connectionsMax, low_water: 100, grace_period: '2m0s' }
const resourceManagerInit = { enabled: true, memory_limit_bytes: 0, file_descriptors_limit: 0 }
const pubsubInit = {
  d_factor: defaultPubSubConfig.dFactor,
  history_gossip: defaultPubSubConfig.historyGossip,
  history_length: defaultPubSubConfig.historyLength,
}

/** The settings in the `cluster` section of service.json that the host uses. */
export const hostKeys = z.object({
  secret: about(
    clusterSecret.meta({ secret: true }).prefault(''),
    'Key of the private network: 64 hexadecimal digits, the same on all peers.',
    'Any peer with the secret can connect. `init` generates a random one. With `""`, anyone can connect, so the peer starts only with `allow_anonymous`, or with crdt if `trusted_peers` lacks `*`. A missing key is an error.',
  ),
  listen_multiaddress: about(
    multiaddresses,
    'One or more addresses on which this peer listens for other peers. TCP and WebSocket (`/ws`) are supported; other transports are ignored.',
  ),
  announce_multiaddress: about(
    multiaddresses.prefault([]),
    'Addresses to announce to other peers if they differ from the listen addresses, for example behind NAT with port forwarding.',
    'If empty, all addresses of this machine are announced.',
  ),
  no_announce_multiaddress: about(
    multiaddresses.prefault([]),
    'Addresses or whole networks that are never announced, such as `/ip4/10.0.0.0/ipcidr/8`.',
  ),
  enable_relay_hop: about(
    z.boolean().prefault(false),
    'Whether this peer and its embedded node relay between members that cannot connect to each other, for example because both are behind NAT.',
    'Relayed traffic uses the bandwidth of this peer. Only members can use the relay.',
  ),
  connection_manager: connectionManager.prefault(connectionManagerInit),
  resource_manager: resourceManager.prefault(resourceManagerInit),
  pubsub: pubsub.prefault(pubsubInit),
  dial_peer_timeout: about(
    positiveDuration.prefault(formatGoDuration(defaultHostConfig.dialTimeoutMs)),
    'Timeout for dialing one address of a peer.',
    'With a longer timeout, an unreachable address delays the attempt on the next address. With too short a timeout, peers on slow links cannot be reached.',
  ),
  mdns_interval: about(
    goDuration.prefault('10s'),
    '`0s` disables mDNS discovery of peers on the local network. Any other value enables it, with a query every 10 seconds.',
  ),
})
export type HostKeys = z.output<typeof hostKeys>

/**
 * The settings for which `init` writes a value other than the default. The default applies when a key is missing from
 * service.json.
 */
export const hostInit = {
  listen_multiaddress: ['/ip4/0.0.0.0/tcp/9096', '/ip6/::/tcp/9096', '/ip4/0.0.0.0/udp/9096/quic'],
  enable_relay_hop: true,
} satisfies z.input<typeof hostKeys>

export function checkHostKeys(ctx: z.core.ParsePayload<HostKeys>): void {
  const { listen_multiaddress, connection_manager } = ctx.value
  if (listen_multiaddress.length === 0) refuseKey(ctx, 'listen_multiaddress', 'is undefined: set at least one address')
  else if (listenersAmong(listen_multiaddress).required.length === 0)
    refuseKey(
      ctx,
      'listen_multiaddress',
      'has no TCP address that other peers can reach: add one such as /ip4/0.0.0.0/tcp/9096',
    )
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
    // `AbortSignal.timeout` takes only 32-bit integers.
    dialTimeoutMs: Math.min(Math.ceil(keys.dial_peer_timeout), 2 ** 31 - 1),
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
