import { isDeepStrictEqual } from 'node:util'
import { ClusterError, parseDuration } from '@cluster/interface'
import * as z from 'zod'
import { initFile, type ServiceConfig, serviceSchema } from '../config/schema.ts'
import { isObject, type Json, type JsonObject, leaves, setAt, valueAt } from '../config/walk.ts'

/**
 * The keys that a follower takes from a template: how to reach the cluster, whom to trust, and what to report. The
 * template is a stranger's file, so a key that names a path, a listener or an API must never be added here.
 * Nor must `network`, with which the operator could make a volunteer's machine contact strangers.
 */
export const TEMPLATE_KEYS: readonly string[] = Object.entries({
  cluster: [
    'peername',
    'secret',
    'peer_addresses',
    'mdns_interval',
    'dial_peer_timeout',
    'monitor_ping_interval',
    'state_sync_interval',
    'pin_recover_interval',
  ],
  'consensus.crdt': ['cluster_name', 'trusted_peers', 'rebroadcast_interval', 'repair_interval', 'peerset_metric'],
  'ipfs_connector.embedded': ['peering', 'pin_timeout'],
  'ipfs_connector.ipfshttp': ['pin_timeout'],
  'allocator.balanced': ['allocate_by'],
  'informer.disk': ['metric_ttl', 'metric_type'],
  'informer.pinqueue': ['metric_ttl', 'weight_bucket_size'],
  'informer.tags': ['metric_ttl', 'tags'],
}).flatMap(([section, keys]) => keys.map((key) => `${section}.${key}`))

/** The default of `reserve_bytes` depends on the disk, and is at most this on any disk of 2 GB or more. */
const USUAL_RESERVE_BYTES = 1e9

/** The keys that a follower takes only if they lower its load: a value below its default, or above it. */
export const LOAD_KEYS: Readonly<Record<string, 'lower' | 'higher'>> = {
  'pin_tracker.stateless.concurrent_pins': 'lower',
  'pin_tracker.stateless.max_pin_queue_size': 'lower',
  'ipfs_connector.embedded.storage_max': 'lower',
  'cluster.scrub_bytes_per_second': 'lower',
  'cluster.history_max_bytes': 'lower',
  'cluster.history_retention': 'lower',
  'cluster.connection_manager.high_water': 'lower',
  'cluster.pubsub.d_factor': 'lower',
  'cluster.pubsub.heartbeat_interval': 'higher',
  'monitor.pubsubmon.check_interval': 'higher',
  'ipfs_connector.embedded.connect_swarms_delay': 'higher',
  'ipfs_connector.ipfshttp.connect_swarms_delay': 'higher',
  'informer.disk.reserve_bytes': 'higher',
}

const SCHEMAS = new Map([...leaves(serviceSchema)].map(({ path, schema }) => [path.join('.'), schema]))

/** Returns what a value in a file means, or undefined if the key is unknown or the value is invalid. */
function parsed(key: string, value: Json | undefined): unknown {
  const schema = SCHEMAS.get(key)
  return schema && z.safeParse(schema, value).data
}

const settingAt = (config: ServiceConfig, path: readonly string[]): unknown =>
  path.reduce<unknown>((value, key) => (isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined), config)

/** A shorter interval would keep the follower busy. */
const DURATION_MIN_MS = 1_000
const ADDRESSES_MAX = 256

/** Returns the part of a template that a follower uses. `url` is only used in messages. Throws CONFIG_INVALID. */
export function usablePart(template: JsonObject, url: string): JsonObject {
  const part: JsonObject = { consensus: { crdt: {} } }
  const problems: string[] = []
  if (template.source) problems.push('a sourced configuration cannot point to another source')
  else if (!isObject(valueAt(template, ['consensus', 'crdt'])))
    problems.push('consensus.crdt is missing: only a cluster in crdt mode can be followed')
  for (const key of TEMPLATE_KEYS) {
    const value = valueAt(template, key.split('.'))
    if (value === undefined || value === null) continue
    setAt(part, key.split('.'), value)
    const problem = problemOf(key, value)
    if (problem !== undefined) problems.push(`${key}: ${problem}`)
  }
  if (problems.length > 0) throw new ClusterError('CONFIG_INVALID', { file: url, problems })
  addLighterLoad(part, template)
  return part
}

function addLighterLoad(part: JsonObject, template: JsonObject): void {
  const config = serviceSchema.parse(initFile('kubo', 'crdt'))
  for (const [key, direction] of Object.entries(LOAD_KEYS)) {
    const path = key.split('.')
    const value = valueAt(template, path)
    if (value === undefined) continue
    const usual = key.endsWith('.reserve_bytes')
      ? USUAL_RESERVE_BYTES
      : (settingAt(config, path) ?? parsed(key, undefined))
    const [asked, limit] = [Number(parsed(key, value)), Number(usual)]
    // For some keys, 0 means "never" or "no limit".
    if (asked > 0 && (direction === 'lower' ? asked < limit : asked > limit)) setAt(part, path, value)
  }
  // `low_water` has no effect, but must not exceed `high_water`.
  const limits = valueAt(part, ['cluster', 'connection_manager'])
  if (isObject(limits) && Number(limits.high_water) < config.cluster.connection_manager.low_water)
    limits.low_water = Number(limits.high_water)
}

/**
 * Lists what a template sets in vain: the sections that the follower lacks, and the keys that it does not take and has
 * another value for. `part` is the usable part of the template, and `config` is the follower's configuration.
 */
export function ignoredKeys(template: JsonObject, part: JsonObject, config: ServiceConfig): readonly string[] {
  const within = (section: JsonObject, parent: readonly string[]): readonly string[] =>
    Object.entries(section).flatMap(([name, value]) => {
      const path = [...parent, name]
      const key = path.join('.')
      const own = settingAt(config, path)
      if (value === null || key === '$schema') return []
      if (!SCHEMAS.has(key)) return isObject(value) && isObject(own) && key !== 'api' ? within(value, path) : [key]
      return valueAt(part, path) !== undefined || isDeepStrictEqual(parsed(key, value), own) ? [] : [key]
    })
  return within(template, [])
}

/** Finds what is valid in the user's own file but not in a template. The schema checks everything else. */
function problemOf(key: string, value: Json): string | undefined {
  if (/\.(peer_addresses|peering)$/.test(key)) {
    const addresses = [value].flat()
    if (addresses.length > ADDRESSES_MAX) return `a template may list at most ${ADDRESSES_MAX} addresses`
    if (addresses.some((address) => /\/unix\//.test(String(address)))) return 'a template may not name a Unix socket'
  }
  const ms = /_(interval|ttl|timeout)$/.test(key) ? (parseDuration(String(value)) ?? 0) : 0
  if (ms > 0 && ms < DURATION_MIN_MS) return `${JSON.stringify(value)} is too short: a template must give at least 1s`
  return undefined
}
