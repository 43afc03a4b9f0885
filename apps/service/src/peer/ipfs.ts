import { resolve } from 'node:path'
import { Ballast, checkRepository, diskSpaceOf, releaseBallastToOpen } from '@cluster/core'
import type { RelayOptions } from '@cluster/host'
import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  type IpfsConnector,
  type Logger,
  type RoutingStatus,
} from '@cluster/interface'
import { KuboConnector } from '@cluster/ipfs-connector'
import { silentLogger, systemClock, withMethods } from '@cluster/runtime'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { IPFS_UNREACHABLE_FIX } from '../ipfs-fix.ts'

export interface Ipfs {
  connector: IpfsConnector
  /** The address of the IPFS node, for messages. */
  address: string
  /** Returns the free space on the disk that holds the blocks, or undefined if unknown. */
  freeBytes: (options?: AbortOptions) => Promise<bigint | undefined>
  /** How the routers and bootstrap peers have answered an embedded node. */
  routing?: () => readonly RoutingStatus[]
  /**
   * Resolves when other peers no longer need to fetch blocks from this IPFS node, so that this peer can exit. Resolves
   * immediately for Kubo, which keeps running after the peer exits.
   */
  whenUnneeded(options: { readonly signal: AbortSignal }): Promise<void>
  /**
   * Registers a listener that is called after every `informer_trigger_interval` pin or add operations, so that metrics
   * can be refreshed.
   */
  onManyChanges(listener: () => void): void
  /**
   * Calls the listener when the IPFS node detects corrupt data. The caller must then check again which pins the node
   * still has.
   */
  onDoubt(listener: () => void): void
}

/** Creates the connector for a Kubo daemon or for an embedded IPFS node. The embedded node's code is loaded lazily. */
export async function createIpfs(
  config: ServiceConfig,
  configFolder: string,
  { clock, logger, relay }: { clock: Clock; logger: Logger; relay?: RelayOptions },
): Promise<Ipfs> {
  const { embedded, ipfshttp } = config.ipfs_connector
  const manyChanges = new Listeners()
  const doubt = new Listeners()
  const events = { onManyChanges: manyChanges.add, onDoubt: doubt.add }
  const adapters = { clock, log: logger, onManyChanges: manyChanges.emit, onDoubt: doubt.emit }
  if (ipfshttp !== undefined) {
    const connector = new KuboConnector({ config: ipfshttp, ...adapters })
    const freeBytes = (options?: AbortOptions) => connector.freeBytes(options)
    const whenUnneeded = async () => {}
    return { connector, address: ipfshttp.node_multiaddress, freeBytes, whenUnneeded, ...events }
  }
  if (embedded === undefined) {
    const problems = ['ipfs_connector: has neither ipfshttp nor embedded']
    throw new ClusterError('CONFIG_INVALID', { file: 'service.json', problems })
  }
  const folder = resolve(configFolder, embedded.folder)
  const { EmbeddedConnector } = await import('@cluster/ipfs-connector/embedded')
  const { listen_multiaddress, announce_multiaddress, storage_max, ...limits } = embedded
  const connector = new EmbeddedConnector({
    config: {
      ...limits,
      folder,
      listen_multiaddresses: listen_multiaddress,
      announce_multiaddresses: announce_multiaddress,
      storage_max: `${storage_max}B`,
    },
    ...adapters,
    relay,
  })
  const [own, state] = await Promise.all([diskSpaceOf(folder), diskSpaceOf(modeOf(config).folder.path)])
  return {
    connector: own.device === state.device ? connector : withBallast(connector, folder, { clock, logger }),
    address: `the embedded node in ${folder}`,
    freeBytes: async () =>
      BigInt(own.device === state.device ? await connector.freeBytes() : (await diskSpaceOf(folder)).free),
    routing: () => connector.routing(),
    whenUnneeded: (options) => connector.whenUnneeded(options),
    ...events,
  }
}

/** Throws WRONG_REPOSITORY if the daemon would. Writes nothing, and is safe while the peer runs. */
export async function assertOwnRepository(config: ServiceConfig, configFolder: string): Promise<void> {
  const { connector } = await createIpfs(config, configFolder, { clock: systemClock, logger: silentLogger })
  await checkRepository(connector, modeOf(config).folder)
}

class Listeners {
  readonly #all = new Set<() => void>()
  readonly add = (listener: () => void): void => void this.#all.add(listener)
  readonly emit = (): void => {
    for (const listener of this.#all) listener()
  }
}

/** An embedded node needs free space to start and to collect garbage, so a disk of its own gets a ballast too. */
function withBallast(connector: IpfsConnector, folder: string, deps: { clock: Clock; logger: Logger }): IpfsConnector {
  const ballast = new Ballast({ ...deps, folder })
  return withMethods(connector, {
    async start() {
      await releaseBallastToOpen(folder)
      await connector.start()
      await ballast.start()
    },
    stop: () => ballast.stop().then(() => connector.stop()),
  })
}

/**
 * Logs whether IPFS is reachable. An unreachable IPFS node is not fatal: the peer still replicates the pinset and
 * votes, and it starts pinning once IPFS is up.
 */
export async function reportIpfs({ connector, address }: Ipfs, logger: Logger): Promise<void> {
  logger.info('Waiting for IPFS to be ready...')
  try {
    const { id, error } = await connector.id({ signal: AbortSignal.timeout(IPFS_WAIT_MS) })
    if (error !== '') throw new Error(error)
    logger.info(`IPFS is ready. Peer ID: ${id}`)
  } catch (err) {
    const why = errorText(err)
    logger.warn(
      `${why.includes(address) ? why : `IPFS is not reachable at ${address}: ${why}`}. The peer runs degraded and will start pinning once IPFS is reachable. ` +
        `Fix: ${IPFS_UNREACHABLE_FIX}. Note that in a container, 127.0.0.1 is the container itself`,
    )
  }
}

const IPFS_WAIT_MS = 2_000
