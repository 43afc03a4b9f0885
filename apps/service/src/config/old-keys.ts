import { isObject, type Json, type JsonObject, valueAt } from './walk.ts'

/** Describes the setting that replaces an obsolete key of service.json. */
interface Moved {
  /** The new key. If the file also sets it, the old key is redundant. */
  to: string
  fix: string
  /** The default of the new key. */
  byDefault?: Json | undefined
}

const movedTo = (to: string, byDefault?: Json): Moved => ({
  to,
  fix: `use ${to} instead`,
  byDefault,
})

/** Obsolete keys of service.json, by section. Go releases from 0.3 on used them, but Go release 1.1.6 ignores them. */
const OLD_KEYS: Readonly<Record<string, Readonly<Record<string, Moved | undefined>>>> = {
  '': { state: undefined, datastore: undefined, sharder: undefined },
  cluster: {
    id: undefined,
    private_key: undefined,
    ipfs_sync_interval: undefined,
    replication_factor: {
      ...movedTo('cluster.replication_factor_min', -1),
      fix: 'use cluster.replication_factor_min and cluster.replication_factor_max instead',
    },
    peers: movedTo('consensus.raft.init_peerset'),
    bootstrap: { to: '', fix: 'to join a cluster, start with `daemon --bootstrap ADDRESS`' },
  },
  'consensus.raft': { shutdown_on_remove: undefined, start_as_leader: undefined },
  'api.restapi': {
    listen_multiaddress: movedTo('api.restapi.http_listen_multiaddress', '/ip4/127.0.0.1/tcp/9094'),
  },
  'api.ipfsproxy': {
    proxy_listen_multiaddress: movedTo('api.ipfsproxy.listen_multiaddress', '/ip4/127.0.0.1/tcp/9095'),
    proxy_read_timeout: movedTo('api.ipfsproxy.read_timeout'),
    proxy_read_header_timeout: movedTo('api.ipfsproxy.read_header_timeout'),
    proxy_write_timeout: movedTo('api.ipfsproxy.write_timeout'),
    proxy_idle_timeout: movedTo('api.ipfsproxy.idle_timeout'),
  },
  'ipfs_connector.ipfshttp': {
    // The IPFS proxy now has its own section, `api.ipfsproxy`, and does not run unless the file contains that section.
    proxy_listen_multiaddress: movedTo('api.ipfsproxy.listen_multiaddress'),
    proxy_read_timeout: undefined,
    proxy_read_header_timeout: undefined,
    proxy_write_timeout: undefined,
    proxy_idle_timeout: undefined,
    pin_method: undefined,
    listen_multiaddress: undefined,
  },
  pin_tracker: { maptracker: undefined },
  monitor: { monbasic: undefined },
  'monitor.pubsubmon': { failure_threshold: undefined },
  informer: { numpin: undefined },
}

/**
 * The keys under which Go releases before 0.11 stored the peer's identity. They cause no "obsolete key" warning,
 * because the peer still reads them in order to move the identity to identity.json.
 */
const IDENTITY = ['cluster.id', 'cluster.private_key']

const isEmpty = (value: Json | undefined): boolean =>
  value === undefined || value === null || value === '' || (Array.isArray(value) && value.length === 0)

/**
 * Removes obsolete keys from `json`. Returns one warning for each key that the user must migrate to a new key, and a
 * single warning that lists all other removed keys.
 */
export function dropOldKeys(json: JsonObject): readonly { text: string; fix: string }[] {
  const found = Object.entries(OLD_KEYS).flatMap(([path, keys]) => {
    const section = path === '' ? json : valueAt(json, path.split('.'))
    if (!isObject(section)) return []
    return Object.entries(keys)
      .filter(([key]) => key in section)
      .map(([key, moved]) => ({ section, key, moved, name: path === '' ? key : `${path}.${key}` }))
  })
  const needsMigration = ({ section, key, moved }: (typeof found)[number]): boolean =>
    moved !== undefined &&
    !isEmpty(section[key]) &&
    section[key] !== moved.byDefault &&
    isEmpty(valueAt(json, moved.to.split('.')))
  const toMigrate = found.filter(needsMigration)
  const others = found.filter((each) => !toMigrate.includes(each) && !IDENTITY.includes(each.name))
  for (const { section, key } of found) delete section[key]
  return [
    ...toMigrate.map(({ name, moved }) => ({ text: `${name} no longer has any effect`, fix: moved?.fix ?? '' })),
    ...(others.length === 0
      ? []
      : [
          {
            text: `obsolete keys are ignored: ${others.map(({ name }) => name).join(', ')}`,
            fix: 'remove them',
          },
        ]),
  ]
}
