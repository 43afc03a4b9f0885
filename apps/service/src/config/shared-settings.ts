import { createHmac } from 'node:crypto'
import { type Factors, isObject } from '@cluster/interface'
import { hashPassword } from '@cluster/rest-api/config'
import { requiresCredentials } from '../upgrade/accounts-marker.ts'
import type { ServiceConfig } from './schema.ts'

interface SharedSetting {
  /** Returns what peers compare, if that is not the parsed value. Undefined is not compared. */
  readonly meaning?: (config: ServiceConfig, replication: Factors | undefined) => unknown
  /** Whether a join also copies an empty list, and the absence of the key. */
  readonly isExact?: true
}

const COPIED_ONLY: SharedSetting = { meaning: () => undefined }

const usersOf = (api: 'restapi' | 'pinsvcapi'): SharedSetting => ({
  meaning: (config) => hashingOf(config).result?.api[api]?.basic_auth_credentials,
})

/** An absent key has a meaning of its own, so it is compared too. A peer with Kubo has no such setting. */
const ofEmbedded = (
  meaning: (node: NonNullable<ServiceConfig['ipfs_connector']['embedded']>) => unknown,
): SharedSetting => ({
  meaning: ({ ipfs_connector: { embedded } }) => embedded && (meaning(embedded) ?? null),
  isExact: true,
})

/**
 * The settings on which the peers of a cluster should agree: a token join copies them, and `health` compares them. Both
 * sides of a join apply this list, so that no path or listener can be passed on. `max_voters` is missing on purpose:
 * the cluster distributes it, and would take an outdated value on a new peer for a change.
 */
export const SHARED_SETTINGS: Readonly<Record<string, SharedSetting>> = {
  'cluster.replication_factor_min': {
    meaning: ({ cluster }, inForce) => inForce?.min ?? (cluster.replication_factor_min || -1),
  },
  'cluster.replication_factor_max': {
    meaning: ({ cluster }, inForce) => inForce?.max ?? (cluster.replication_factor_max || -1),
  },
  'cluster.monitor_ping_interval': {},
  'cluster.disable_repinning': {},
  'cluster.repin_grace_period': {},
  'cluster.history_retention': {},
  'cluster.removal_grace_period': {},
  // It has no effect with Kubo, so the peers of a mixed cluster may differ.
  'cluster.auto_gc': COPIED_ONLY,
  'cluster.require_credentials': { meaning: requiresCredentials },
  'cluster.webhooks': {
    meaning: ({ cluster }) =>
      cluster.webhooks
        .map(({ url, secret, events }) => JSON.stringify([url, secret, [...new Set(events)].sort()]))
        .sort(),
  },
  'cluster.webhook_alert_delay': {},
  'consensus.raft.heartbeat_timeout': {},
  // Only Go uses `election_timeout`.
  'consensus.raft.election_timeout': COPIED_ONLY,
  'consensus.raft.leader_lease_timeout': {},
  'consensus.raft.voter_timeout': {},
  'api.restapi.basic_auth_credentials': usersOf('restapi'),
  'api.pinsvcapi.basic_auth_credentials': usersOf('pinsvcapi'),
  // A peer may add its own hostname.
  'api.restapi.cors_allowed_origins': COPIED_ONLY,
  'api.pinsvcapi.cors_allowed_origins': COPIED_ONLY,
  'ipfs_connector.embedded.network': ofEmbedded((node) => node.network),
  'ipfs_connector.embedded.routers': ofEmbedded((node) => node.routers?.toSorted()),
  'ipfs_connector.embedded.bootstrap': ofEmbedded((node) => node.bootstrap?.toSorted()),
  'ipfs_connector.embedded.allow_private_addresses': ofEmbedded((node) => node.allow_private_addresses ?? false),
  'allocator.balanced.allocate_by': {},
  'informer.disk.metric_type': {},
}

interface Hashing {
  readonly done: Promise<ServiceConfig>
  result?: ServiceConfig
}

const hashings = new WeakMap<ServiceConfig, Hashing>()

function hashingOf(config: ServiceConfig): Hashing {
  const known = hashings.get(config)
  if (known !== undefined) return known
  const hashing: Hashing = { done: hashUsers(config) }
  hashings.set(config, hashing)
  hashing.done.then(
    (result) => Object.assign(hashing, { result }),
    // The next call tries again.
    () => hashings.delete(config),
  )
  return hashing
}

/** The hashes of the latest configuration by login, so that a reload only hashes the passwords that have changed. */
let latest: ReadonlyMap<string, string> = new Map()

/** Hashes one password at a time, so that the thread pool stays available for the disk. */
async function hashUsers(config: ServiceConfig): Promise<ServiceConfig> {
  const api = structuredClone(config.api)
  const hashes = new Map<string, string>()
  for (const section of [api.restapi, api.pinsvcapi]) {
    if (!section?.basic_auth_credentials) continue
    const users = Object.entries(section.basic_auth_credentials).sort(([a], [b]) => (a < b ? -1 : 1))
    for (const user of users) {
      const login = JSON.stringify(user)
      user[1] = hashes.get(login) ?? latest.get(login) ?? (await hashPassword(...user))
      hashes.set(login, user[1])
    }
    section.basic_auth_credentials = Object.fromEntries(users)
  }
  latest = hashes
  return { ...config, api }
}

/** Returns `config` with its users sorted, and with hashes in place of their passwords. The result is cached. */
export const withHashedPasswords = (config: ServiceConfig): Promise<ServiceConfig> => hashingOf(config).done

/**
 * Returns a short digest of each shared setting that applies to this peer. None applies to a follower, which changes
 * nothing. The users are missing until `withHashedPasswords` has resolved, because hashing would block the event loop.
 * `replication` is the default of a running peer, which the cluster may have overridden.
 */
export function sharedSettingDigests(config: ServiceConfig, replication?: Factors): Readonly<Record<string, string>> {
  const digests: Record<string, string> = {}
  if (config.cluster.follower_mode) return digests
  for (const [key, { meaning }] of Object.entries(SHARED_SETTINGS)) {
    const value = meaning
      ? meaning(config, replication)
      : key.split('.').reduce<unknown>((section, name) => (isObject(section) ? section[name] : undefined), config)
    if (value === undefined) continue
    const hmac = createHmac('sha256', config.cluster.secret ?? '').update(JSON.stringify([key, value]))
    digests[key] = hmac.digest('base64url').slice(0, 8)
  }
  return digests
}
