import { accessSync, constants, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { listenObstacle } from '@cluster/host/section'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import { parseHost } from '@cluster/rest-api/client'
import { multiaddr } from '@multiformats/multiaddr'
import { parseIdentity } from '../identity.ts'
import { metricsSocketOf } from '../metrics/endpoint.ts'
import { isTracing } from '../tracing/section.ts'
import { checkCertificates } from './certificates.ts'
import type { Environment } from './environment.ts'
import { socketsOf } from './listeners.ts'
import { CONFIG_FILE, type LoadedConfig } from './load.ts'
import type { ServiceConfig } from './schema.ts'
import type { ConfigWarning } from './warning.ts'

/** A setting's label for messages, and a function that throws if a peer cannot start with it. */
type Check = readonly [label: string, run: () => unknown]

const S3_NEEDS_RAFT =
  'api.s3: needs raft, because buckets belong to accounts and their writes need one order, which crdt does not have: remove the section and the CLUSTER_S3_ variables, or change the mode (docs/operations/consensus.md)'

/**
 * Validates what a running peer needs beyond the schema, for a start, a reload and the commands that check. These rules
 * are not in the schema, because they must not stop commands such as `state export`. Throws CONFIG_INVALID.
 */
export async function validateConfig(
  { config, origins }: Pick<LoadedConfig, 'config' | 'origins'>,
  env: Environment,
  now: number,
): Promise<readonly ConfigWarning[]> {
  const problems = [...secretProblems(config, origins.has('cluster.secret'))]
  if (config.api.s3 !== undefined && config.consensus.crdt !== undefined) problems.push(S3_NEEDS_RAFT)
  for (const [label, run] of [...hostChecks(config), ...apiChecks(config), ...observationChecks(config, env)]) {
    try {
      await run()
    } catch (err) {
      problems.push(
        `${label}: ${isClusterError(err, 'CONFIG_INVALID') ? err.data.problems.join('; ') : errorText(err)}`,
      )
    }
  }
  if (problems.length > 0) throw new ClusterError('CONFIG_INVALID', { file: CONFIG_FILE, problems })
  return checkCertificates(config, now)
}

/** The secret is all that keeps a stranger from calling what the trusted peers may call. */
function* secretProblems({ cluster, consensus }: ServiceConfig, isGiven: boolean): Generator<string> {
  if (cluster.secret !== undefined) return
  const secret = 'set it, or CLUSTER_SECRET, to the same 64 hexadecimal digits on all peers'
  if (!isGiven) yield `cluster.secret: is missing: ${secret}. If the cluster has no secret, set it to ""`
  if (cluster.allow_anonymous || (consensus.crdt && !consensus.crdt.trusted_peers.includes('*'))) return
  const trusted = consensus.crdt ? ', or list the peers in consensus.crdt.trusted_peers' : ''
  yield `cluster.secret: without it, anyone who reaches this peer can administer it: ${secret}${trusted}. If only trusted machines can reach it, set CLUSTER_ALLOWANONYMOUS=true, which also opens the APIs that have no users`
}

/** The check of one value, or none if it is unset or empty. */
const check = <T extends string | readonly string[]>(
  key: string,
  value: T | undefined,
  run: (value: T) => unknown,
): Check[] => (value === undefined || value.length === 0 ? [] : [[`${key} ${JSON.stringify(value)}`, () => run(value)]])

function* hostChecks({ cluster, ipfs_connector: { embedded } }: ServiceConfig): Generator<Check> {
  for (const [key, addresses = []] of Object.entries({
    'cluster.announce_multiaddress': cluster.announce_multiaddress,
    'cluster.no_announce_multiaddress': cluster.no_announce_multiaddress,
    'ipfs_connector.embedded.announce_multiaddress': embedded?.announce_multiaddress,
  }))
    for (const address of addresses) yield* check(key, address, assertNetworkAddress)
  yield* check('ipfs_connector.embedded.listen_multiaddress', embedded?.listen_multiaddress, assertListens)
}

function* apiChecks(config: ServiceConfig): Generator<Check> {
  const { restapi, pinsvcapi, gateway, ipfsproxy, s3 } = config.api
  for (const [name, api] of Object.entries({ restapi, pinsvcapi })) {
    if (api === undefined || api.libp2p_listen_multiaddress.length === 0) continue
    yield [`api.${name}`, () => parseIdentity(api, CONFIG_FILE)]
    yield* check(`api.${name}.libp2p_listen_multiaddress`, api.libp2p_listen_multiaddress, (addresses) => {
      addresses.forEach(assertNetworkAddress)
      // The host of an API has no WebSocket transport.
      assertListens(addresses.filter((address) => !address.endsWith('/ws')))
    })
  }
  for (const [name, api] of Object.entries({ restapi, pinsvcapi, gateway, s3 }))
    yield* check(`api.${name}.http_log_file`, api?.http_log_file, assertWritable)
  yield* check('api.ipfsproxy.log_file', ipfsproxy?.log_file, assertWritable)
  if (config.ipfs_connector.embedded === undefined)
    yield* check('api.ipfsproxy.node_multiaddress', ipfsproxy?.node_multiaddress, parseHost)
  for (const { key, address } of socketsOf(config)) yield* check(key, address, assertSocketPath)
}

function* observationChecks({ observations: { metrics, tracing } }: ServiceConfig, env: Environment): Generator<Check> {
  if (metrics.enable_stats)
    yield* check('observations.metrics.prometheus_endpoint', metrics.prometheus_endpoint, metricsSocketOf)
  if (!isTracing(tracing, env)) return
  // The import is lazy, because it loads OpenTelemetry.
  const variables = () => import('../tracing/standard-variables.ts')
  yield ['observations.tracing', async () => (await variables()).tracesUrl(tracing, env)]
}

function assertNetworkAddress(address: string): void {
  if (/^\/unix\/.+\/./.test(address)) throw new Error('expected a network address, not a Unix socket')
  const [ip, prefix] = multiaddr(address).getComponents()
  const bits = ip?.name === 'ip4' ? 32 : 128
  if (prefix?.name === 'ipcidr' && !(Number(prefix.value) <= bits))
    throw new Error(`the prefix length must be at most ${bits}`)
}

function assertListens(addresses: readonly string[]): void {
  if (addresses.every((address) => listenObstacle(address, addresses) !== undefined))
    throw new Error('has no TCP address: add one such as /ip4/0.0.0.0/tcp/PORT')
}

function assertWritable(file: string): void {
  const existing = statSync(file, { throwIfNoEntry: false })
  if (existing?.isDirectory()) throw new Error('is a directory: name a file')
  // The trailing slash makes the call fail if the parent is not a directory.
  accessSync(existing ? file : `${dirname(file)}/`, constants.W_OK)
}

/** The size of `sun_path`. */
const SOCKET_PATH_MAX = process.platform === 'linux' ? 108 : 104

function assertSocketPath(address: string): void {
  const path = address.slice('/unix'.length)
  if (Buffer.byteLength(path) > SOCKET_PATH_MAX)
    throw new Error('is too long for a Unix socket: use a path of at most 103 bytes')
  assertWritable(path)
}
