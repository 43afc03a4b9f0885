import { accessSync, constants, lstatSync, readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import { listenersAmong } from '@cluster/host/transport'
import { ClusterError, errorText } from '@cluster/interface'
import { isMissing, readFailed } from '@cluster/runtime/files'
import { multiaddr } from '@multiformats/multiaddr'
import pjson from '../../package.json' with { type: 'json' }
import { dataFormatOf } from '../upgrade/format-marker.ts'
import { modeOf } from './consensus.ts'
import { isHttp, type Listener, listenersOf, socketsOf } from './listeners.ts'
import { CONFIG_FILE } from './load.ts'
import type { ServiceConfig } from './schema.ts'

/**
 * Why a peer cannot start on this machine with a valid configuration. Writes nothing, and is safe beside a running peer.
 * A reload skips these checks, because it changes neither listeners nor directories.
 */
export const machineProblems = async (config: ServiceConfig, folder: string): Promise<readonly ClusterError[]> => [
  ...(await pathProblems(config, folder)),
  ...(await listenProblems(config)),
]

export async function pathProblems(config: ServiceConfig, configFolder: string): Promise<readonly ClusterError[]> {
  const { name, folder } = modeOf(config)
  const { embedded } = config.ipfs_connector
  const key = `consensus.${name}.data_folder`
  // The first start of each version writes its marker next to the data directory.
  const isMarked = (await dataFormatOf(folder).catch(() => undefined))?.version === pjson.version
  return [
    storeProblem(key, folder.path) ?? (isMarked ? undefined : directoryProblem(key, dirname(folder.path))),
    embedded && storeProblem('ipfs_connector.embedded.folder', resolve(configFolder, embedded.folder)),
    readProblem(join(configFolder, config.cluster.peerstore_file)),
  ].filter((problem) => problem !== undefined)
}

/** A store that has been set up needs to write only to its subdirectories. */
function storeProblem(key: string, path: string): ClusterError | undefined {
  const problem = directoryProblem(key, path)
  if (problem === undefined) return undefined
  try {
    return readdirSync(path).some((name) => directoryProblem(key, join(path, name)) === undefined) ? undefined : problem
  } catch {
    return problem
  }
}

/** A missing directory is usable if it can be created. */
function directoryProblem(key: string, path: string): ClusterError | undefined {
  let existing = path
  while (entryAt(existing) === undefined && existing !== dirname(existing)) existing = dirname(existing)
  try {
    // The trailing slash makes the call fail for a file.
    accessSync(`${existing}/`, constants.W_OK | constants.X_OK)
    return undefined
  } catch (cause) {
    const fix = `make ${existing} a directory that this user can write to (is its disk mounted read-write?), or correct ${key}`
    return new ClusterError('DISK_FAILED', { file: path, why: errorText(cause) }, { cause, fix })
  }
}

/** Undefined if the path is missing or unreachable. */
function entryAt(path: string) {
  try {
    return lstatSync(path)
  } catch {
    return undefined
  }
}

function readProblem(file: string): ClusterError | undefined {
  try {
    readFileSync(file)
    return undefined
  } catch (err) {
    return isMissing(err) ? undefined : readFailed(file, err)
  }
}

/** Finds the addresses on which this process could not listen even if all ports were free. */
export async function listenProblems(config: ServiceConfig): Promise<readonly ClusterError[]> {
  const problems: ClusterError[] = []
  for (const [key, listeners] of Map.groupBy(listenersOf(config), ({ key }) => key)) {
    const isLibp2p = !listeners.some(isHttp) && !isMetrics(key)
    const all = listeners.map(({ address }) => address)
    const required = isLibp2p ? listenersAmong(all).required : all
    const failures = new Map<string, NodeJS.ErrnoException>()
    for (const address of required) {
      const { host, port } = endpointOf(address)
      // Any port shows whether the host is this machine. Only a privileged one has to be tried itself.
      const err = await bindError(key, { host, port: port < FIRST_UNPRIVILEGED_PORT ? port : 0 })
      if (err !== undefined && err.code !== 'EADDRINUSE') failures.set(address, err)
    }
    if (isLibp2p && lacksOnlyIpv6(required, failures)) continue
    for (const [address, err] of failures) problems.push(listenError({ key, address }, err))
  }
  for (const { key, address } of socketsOf(config)) {
    if (entryAt(address.slice('/unix'.length))?.isFile() !== true) continue
    const fix = `move the file at that path away, or change ${key}`
    problems.push(new ClusterError('PORT_IN_USE', { address, what: key }, { fix }))
  }
  return problems
}

const FIRST_UNPRIVILEGED_PORT = 1024
const isMetrics = (key: string): boolean => key.startsWith('observations.')

/** A libp2p host starts if all of its IPv4 addresses work and none of its IPv6 addresses does. */
function lacksOnlyIpv6(addresses: readonly string[], failures: ReadonlyMap<string, unknown>): boolean {
  const failed = (family: string) =>
    addresses.filter((each) => each.startsWith(family)).map((each) => failures.has(each))
  const [ip4, ip6] = [failed('/ip4'), failed('/ip6')]
  return ip4.length > 0 && ip6.length > 0 && !ip4.includes(true) && !ip6.includes(false)
}

/** Whether a bind needs a capability, which the daemon's unit may grant although this process lacks it. */
export const needsPrivilege = (err: unknown): boolean => errorText(err).includes('listen EACCES')

function listenError(listener: Listener, cause: Error): ClusterError {
  const { key, address } = listener
  const fix = needsPrivilege(cause)
    ? `use a port from ${FIRST_UNPRIVILEGED_PORT} up, or give the daemon CAP_NET_BIND_SERVICE`
    : undefined
  const error = new ClusterError('ADDRESS_UNAVAILABLE', { address, what: key, why: errorText(cause) }, { cause, fix })
  // A supervisor retries for an HTTP API, whose interface may come up later, and the others exit with 1.
  if (isHttp(listener)) return error
  return new ClusterError('CONFIG_INVALID', { file: CONFIG_FILE, problems: [error.message] }, { cause, fix: error.fix })
}

interface Endpoint {
  readonly host: string
  readonly port: number
}

export function endpointOf(address: string): Endpoint {
  const components = multiaddr(address).getComponents()
  const [first, second] = components
  const host = first?.name === 'ip6zone' ? `${second?.value}%${first.value}` : (first?.value ?? '')
  return { host, port: Number(components.find(({ name }) => name === 'tcp')?.value) }
}

/** Listens for a moment, and returns the error if that fails. */
export const bindError = (key: string, { host, port }: Endpoint): Promise<NodeJS.ErrnoException | undefined> =>
  new Promise((resolve) => {
    const server = createServer()
    server.once('error', resolve)
    // The metrics endpoint is dual-stack, so it can also listen on an IPv4-mapped address.
    const ipv6Only = host.includes(':') && !isMetrics(key)
    server.listen({ host, port, ipv6Only }, () => server.close(() => resolve(undefined)))
  })
