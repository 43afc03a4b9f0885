import { ClusterError, parseGoDuration } from '@cluster/interface'
import { isObject, type Json, type JsonObject, setAt, valueAt } from '../config/walk.ts'

/**
 * The keys that a follower takes from a template: how to reach the cluster, whom to trust, and what to report. The
 * template is a stranger's file, so a key that names a path, a listener or an API must never be added here.
 */
export const TEMPLATE_KEYS: readonly string[] = Object.entries({
  cluster: [
    ...['peername', 'secret', 'peer_addresses', 'mdns_interval', 'dial_peer_timeout', 'monitor_ping_interval'],
    ...['state_sync_interval', 'pin_recover_interval'],
  ],
  'consensus.crdt': ['cluster_name', 'trusted_peers', 'rebroadcast_interval', 'repair_interval', 'peerset_metric'],
  'ipfs_connector.embedded': ['peering', 'pin_timeout'],
  'ipfs_connector.ipfshttp': ['pin_timeout'],
  'allocator.balanced': ['allocate_by'],
  'informer.disk': ['metric_ttl', 'metric_type'],
  'informer.pinqueue': ['metric_ttl', 'weight_bucket_size'],
  'informer.tags': ['metric_ttl', 'tags'],
}).flatMap(([section, keys]) => keys.map((key) => `${section}.${key}`))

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
  return part
}

/** Finds what is valid in the user's own file but not in a template. The schema checks everything else. */
function problemOf(key: string, value: Json): string | undefined {
  if (/\.(peer_addresses|peering)$/.test(key)) {
    const addresses = [value].flat()
    if (addresses.length > ADDRESSES_MAX) return `a template may list at most ${ADDRESSES_MAX} addresses`
    if (addresses.some((address) => /\/unix\//.test(String(address)))) return 'a template may not name a Unix socket'
  }
  const ms = /_(interval|ttl|timeout)$/.test(key) ? (parseGoDuration(String(value)) ?? 0) : 0
  if (ms > 0 && ms < DURATION_MIN_MS) return `${JSON.stringify(value)} is too short: a template must give at least 1s`
  return undefined
}
