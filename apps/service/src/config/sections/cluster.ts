import { hostname } from 'node:os'
import { defaultSettings } from '@cluster/core'
import { defaultHostConfig, defaultPubSubConfig } from '@cluster/host/config'
import { errorText, formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { z } from 'zod'
import { parseLevels } from '../../logging.ts'
import {
  about,
  clusterSecret,
  multiaddresses,
  multiaddressList,
  orDefault,
  positiveInt,
  text,
  wholeNumber,
  withoutEffect,
} from '../fields.ts'

const defaults = defaultSettings.cluster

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
const everywhere = orDefault(-1)

/** Replaces unusual spaces, and joins accents with their letters, so that two names that look the same are the same. */
const plainName = (name: string): string =>
  name
    .normalize()
    .replace(/\p{Zs}/gu, ' ')
    .replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '')

const keys = z.strictObject({
  peername: about(
    z
      .codec(z.string(), z.string(), { decode: (name) => plainName(name) || hostname(), encode: (name) => name })
      .meta({ unsetByEmpty: true })
      .prefault(''),
    'Name of this peer, as people see it in lists. Empty: the name of the host.',
  ),
  secret: about(
    clusterSecret.meta({ secret: true }).prefault(''),
    'Key of the private network: 64 hexadecimal digits, the same on all peers.',
    'Any peer with the secret can connect. Empty: every peer can. `init` writes a new one.',
  ),
  leave_on_shutdown: about(
    z.boolean().prefault(defaults.leaveOnShutdown),
    'Whether this peer leaves the cluster whenever it is stopped, and has to join anew. The last peer never leaves.',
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
  state_sync_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.stateSyncIntervalMs)),
    'How often pins are looked for that have expired, or whose replacement has arrived.',
    'Longer: they stay for longer. Shorter: the whole pinset is read more often.',
  ),
  pin_recover_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.pinRecoverIntervalMs)),
    'How often this peer compares the pinset with what its IPFS holds, and tries failed pins again.',
    'Longer: pins that IPFS has lost are made again later. Shorter: IPFS lists all its pins more often.',
  ),
  replication_factor_min: about(
    everywhere.prefault(defaults.replicationFactorMin),
    'Fewest peers that hold a pin, unless the pin has its own value. If there are fewer, it is refused.',
    '-1, or 0: all peers hold it.',
  ),
  replication_factor_max: about(
    everywhere.prefault(defaults.replicationFactorMax),
    'Most peers that hold a pin, unless the pin has its own value. So many get it, if they are there.',
    'More: it survives more failures, and takes more space. -1, or 0: all peers hold it.',
  ),
  monitor_ping_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.monitorPingIntervalMs)),
    'How often this peer tells the others that it lives. After twice that time without a word they take it for failed.',
    'Longer: failures are noticed later. Shorter: more traffic, and a short pause looks like a failure.',
  ),
  peer_watch_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.peerWatchIntervalMs)),
    "How often this peer asks whether it was removed, after it has heard so from a leader of Go's cluster that then fell silent.",
    'Longer: it stops later. Shorter: more requests.',
  ),
  mdns_interval: about(
    goDuration.prefault('10s'),
    '`0s`: peers in the local network are not looked for. With any other value they are, every 10 seconds.',
  ),
  pin_only_on_trusted_peers: withoutEffect(z.boolean().prefault(false), 'with raft every member is trusted'),
  pin_only_on_untrusted_peers: about(
    z.boolean().prefault(defaults.pinOnlyOnUntrustedPeers),
    'With `true` new pins are refused, but those for all peers: with raft every member is trusted.',
  ),
  disable_repinning: about(
    z.boolean().prefault(defaults.disableRepinning),
    'Whether the pins of a failed peer stay with it. They have a copy less until it is back.',
  ),
  repin_grace_period: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(defaults.repinGraceMs)),
    'How long a peer may be silent before its pins are given to others.',
    'Longer: they have a copy less for longer. Shorter than a reboot or an upgrade: content is copied without need.',
  ),
  follower_mode: about(
    z.boolean().meta({ hidden: true }).prefault(defaults.followerMode),
    'Whether this peer refuses what would change the cluster. It leaves expired pins and those of failed peers to the others.',
  ),
  log_level: about(
    text
      .superRefine((levels, ctx) => {
        try {
          parseLevels(levels)
        } catch (err) {
          ctx.addIssue({ code: 'custom', message: errorText(err), input: levels })
        }
      })
      .meta({ hidden: true })
      .prefault(''),
    'From which level on lines are logged, for all parts and for single ones: `info,pintracker:debug`.',
    '`--loglevel` and `IPFS_CLUSTER_LOG_LEVEL` win.',
  ),
  backup_interval: about(
    goDuration.meta({ hidden: true }).prefault('0s'),
    'How often this peer saves the pinset of the cluster to a file, as `24h`. `0s`: never. One peer with it is enough.',
  ),
  backup_folder: about(
    text.meta({ hidden: true }).prefault('backups'),
    'Folder of the scheduled backups, relative to the configuration folder. Another disk is a better place.',
  ),
  backups_keep: about(positiveInt.meta({ hidden: true }).prefault(7), 'How many scheduled backups are kept.'),
  backup_pin: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    'Whether each scheduled backup is also added to IPFS and pinned in the cluster, for as long as the file is kept. The log has its CID.',
  ),
  peerstore_file: about(
    text.meta({ hidden: true }).prefault('peerstore'),
    'Name of the file with the addresses of the other peers, below the configuration folder.',
  ),
  peer_addresses: about(
    multiaddressList.prefault([]),
    'Addresses of other peers that are always known, and tried before those of the peerstore file. Each ends in `/p2p/ID`.',
  ),
})

export const cluster = about(
  keys.superRefine((config, ctx) => {
    const problem = (key: keyof typeof config, message: string) =>
      ctx.addIssue({ code: 'custom', path: [key], message, input: config[key] })
    const { replication_factor_min: min, replication_factor_max: max } = config
    if (config.listen_multiaddress.length === 0)
      problem('listen_multiaddress', 'is undefined: name one address at least')
    else if (!config.listen_multiaddress.some((address) => /\/tcp\/\d+$/.test(address)))
      problem('listen_multiaddress', 'has no address that others can reach: write one as /ip4/0.0.0.0/tcp/9096')
    if (config.connection_manager.low_water > config.connection_manager.high_water) {
      problem('connection_manager', 'low_water is larger than high_water')
    }
    if (min < -1) problem('replication_factor_min', 'is invalid: it is -1 (everywhere) or larger than 0')
    if (max < -1) problem('replication_factor_max', 'is invalid: it is -1 (everywhere) or larger than 0')
    if (min >= -1 && max >= -1 && (min === -1) !== (max === -1)) {
      problem('replication_factor_min', 'and replication_factor_max must be -1 when one of them is')
    } else if (min > max && max >= -1) {
      problem('replication_factor_min', `is larger than replication_factor_max (${max})`)
    }
    if (config.pin_only_on_trusted_peers && config.pin_only_on_untrusted_peers) {
      problem('pin_only_on_untrusted_peers', 'excludes pin_only_on_trusted_peers: set one of them')
    }
    if (config.peerstore_file === '') problem('peerstore_file', 'is empty: name a file')
  }),
  'This peer, its network, and the defaults for the options of pins.',
)

/** The initial values of keys that have another default if they are missing. */
export const clusterInit = {
  listen_multiaddress: ['/ip4/0.0.0.0/tcp/9096', '/ip6/::/tcp/9096', '/ip4/0.0.0.0/udp/9096/quic'],
  enable_relay_hop: true,
} satisfies z.input<typeof cluster>
