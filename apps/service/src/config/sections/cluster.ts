import { checkClusterKeys, clusterKeys } from '@cluster/core'
import { checkHostKeys, hostKeys } from '@cluster/host/section'
import { errorText } from '@cluster/interface'
import { about, multiaddress, refuseKey } from '@cluster/interface/settings'
import { webhookKeys } from '@cluster/webhooks'
import * as z from 'zod'
import { backupKeys } from '../../backup/section.ts'
import { parseLevels } from '../../logging.ts'

const peer = clusterKeys.shape
const host = hostKeys.shape

/**
 * The keys of the `cluster` section of service.json, collected from several components. They are listed in the order in
 * which Go writes them.
 */
const keys = z.strictObject({
  peername: peer.peername,
  secret: host.secret,
  leave_on_shutdown: peer.leave_on_shutdown,
  listen_multiaddress: host.listen_multiaddress,
  announce_multiaddress: host.announce_multiaddress,
  no_announce_multiaddress: host.no_announce_multiaddress,
  enable_relay_hop: host.enable_relay_hop,
  connection_manager: host.connection_manager,
  resource_manager: host.resource_manager,
  pubsub: host.pubsub,
  dial_peer_timeout: host.dial_peer_timeout,
  state_sync_interval: peer.state_sync_interval,
  pin_recover_interval: peer.pin_recover_interval,
  replication_factor_min: peer.replication_factor_min,
  replication_factor_max: peer.replication_factor_max,
  monitor_ping_interval: peer.monitor_ping_interval,
  peer_watch_interval: peer.peer_watch_interval,
  mdns_interval: host.mdns_interval,
  pin_only_on_trusted_peers: peer.pin_only_on_trusted_peers,
  pin_only_on_untrusted_peers: peer.pin_only_on_untrusted_peers,
  disable_repinning: peer.disable_repinning,
  repin_grace_period: peer.repin_grace_period,
  history_retention: peer.history_retention,
  history_max_bytes: peer.history_max_bytes,
  removal_grace_period: peer.removal_grace_period,
  auto_gc: peer.auto_gc,
  scrub_interval: peer.scrub_interval,
  scrub_bytes_per_second: peer.scrub_bytes_per_second,
  ipns_follow_interval: peer.ipns_follow_interval,
  follower_mode: peer.follower_mode,
  require_credentials: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    "Whether all APIs refuse requests without credentials, even those of the peer's own user.",
    'A user of any API has the same effect. So do accounts, but only once the peer has reached its cluster.',
  ),
  allow_anonymous: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    "Whether an API without users of its own serves everyone who can reach it, as in Go. By default it serves only the peer's own user and root, on this machine, and only while no API has users.",
    'Other websites must still be listed in `cors_allowed_origins`. It has no effect with `require_credentials` or accounts.',
  ),
  log_level: about(
    z
      .string()
      .superRefine((levels, ctx) => {
        try {
          parseLevels(levels)
        } catch (err) {
          ctx.addIssue({ code: 'custom', message: errorText(err), input: levels })
        }
      })
      .meta({ hidden: true })
      .prefault(''),
    'Minimum log level, overall and per component, for example `info,pintracker:debug`.',
    '`--loglevel` and `IPFS_CLUSTER_LOG_LEVEL` take precedence.',
  ),
  ...backupKeys.shape,
  ...webhookKeys.shape,
  peerstore_file: about(
    z.string().meta({ hidden: true }).prefault('peerstore'),
    'File that stores the addresses of the other peers, relative to the configuration directory.',
  ),
  peer_addresses: about(
    z.array(multiaddress).prefault([]),
    'Static addresses of other peers, tried before those in the peerstore file. One that does not end in `/p2p/ID` is skipped with a warning.',
  ),
})

export const cluster = about(
  keys.superRefine((section, ctx) => {
    checkHostKeys(ctx)
    checkClusterKeys(ctx)
    if (section.peerstore_file === '') refuseKey(ctx, 'peerstore_file', 'is empty: set a file name')
  }),
  'General peer settings, networking and default pin options.',
)
