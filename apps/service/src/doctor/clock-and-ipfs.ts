import { readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { errorText, isClusterError, type Logger } from '@cluster/interface'
import { KuboConnector } from '@cluster/ipfs-connector'
import { systemClock } from '@cluster/runtime'
import { measureDisk } from '@cluster/runtime/files'
import { formatBytes } from '@cluster/runtime/text'
import { describeNetwork } from '../config/ipfs-network.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { WHOLE_DISK } from '../config/sections/ipfs.ts'
import { assertOwnRepository } from '../peer/ipfs.ts'
import { type Finding, fail, failed, pass, warn } from './finding.ts'

/** Tolerance for file timestamps, which are coarser than the clock and may come from another machine. */
const CLOCK_SLACK_MS = 5_000
/**
 * The earliest plausible date. This program did not exist before it, so a clock that shows an earlier date is wrong.
 */
const EARLIEST_MS = Date.UTC(2025, 0, 1)

/** Checks the system clock, on which the expiry of metrics and pins depends. */
export async function checkClock(folder: string, now: number): Promise<readonly Finding[]> {
  const text = new Date(now).toISOString()
  if (now < EARLIEST_MS) return [fail('clock', `${text} is in the past`, 'set the clock and run an NTP service')]
  const names = await readdir(folder).catch(() => [])
  for (const name of names) {
    const { mtimeMs } = await stat(join(folder, name)).catch(() => ({ mtimeMs: 0 }))
    if (mtimeMs > now + CLOCK_SLACK_MS) {
      return [
        warn(
          'clock',
          `${text}, but ${name} was written at ${new Date(mtimeMs).toISOString()}`,
          'set the clock and run an NTP service',
        ),
      ]
    }
  }
  return [pass('clock', text)]
}

const IPFS_TIMEOUT_MS = 5_000
const SYNC_FIX = `stop Kubo, set "sync": true in Datastore.Spec of its config, and start it`
const RESTART_FIX = 'restart Kubo, which reads "sync" only when it starts'
const DISK_FIX = 'if Kubo runs on this machine, set ipfs_connector.ipfshttp.blocks_disk to any directory on its disk'

type Durability = Awaited<ReturnType<KuboConnector['inspect']>>['durability']

async function checkDurability(durability: Durability, configFolder: string): Promise<readonly Finding[]> {
  const risk = 'so a power failure can lose acknowledged content'
  if (durability.by === 'kubo') return []
  if (durability.by === 'unknown') {
    const text = `it refuses config/show, and by default does not sync its blocks, ${risk}`
    return [fail('Kubo', text, `allow /api/v0/config/show in its API.Authorizations. Or, ${DISK_FIX}`)]
  }
  const isReached =
    durability.by === 'peer' && (durability.isConfigured || (await mayPeerRead(durability.folder, configFolder)))
  const isFuse = durability.by === 'peer' && durability.isFuse
  if (isReached && !isFuse)
    return [pass('Kubo', `the peer flushes the disk of ${durability.folder} before it acknowledges content`)]
  const { mayNeedRestart } = durability
  const setting = mayNeedRestart ? 'its config has changed since it started' : 'its flatfs datastore has "sync": false'
  const disk = isFuse
    ? `its blocks are on a FUSE file system, which the peer cannot flush`
    : 'the peer cannot reach its disk'
  const fix = mayNeedRestart ? RESTART_FIX : isFuse ? SYNC_FIX : `${SYNC_FIX}. Or, ${DISK_FIX}`
  return [fail('Kubo', `${setting} and ${disk}, ${risk}`, fix)]
}

/** Kubo's repository is private, so root may have found one that is closed to the user of the peer. */
async function mayPeerRead(blocksFolder: string, configFolder: string): Promise<boolean> {
  const [blocks, { uid }] = await Promise.all([stat(blocksFolder), stat(configFolder)])
  return [0, blocks.uid, process.getuid?.()].includes(uid)
}

export async function checkIpfs(
  config: ServiceConfig,
  configFolder: string,
  logger: Logger,
  unreachableFix: string,
): Promise<readonly Finding[]> {
  const { ipfshttp, embedded } = config.ipfs_connector
  if (embedded !== undefined)
    return assertOwnRepository(config, configFolder).then(
      async () => [...(await checkEmbedded(embedded)), checkNetwork(embedded)],
      (err: unknown) => [failed('IPFS', err)],
    )
  if (ipfshttp === undefined) return []
  const connector = new KuboConnector({ config: ipfshttp, clock: systemClock, log: logger })
  try {
    const options = { signal: AbortSignal.timeout(IPFS_TIMEOUT_MS) }
    const { id } = await connector.id(options)
    const { version, unsupported, durability } = await connector.inspect(options)
    const kubo = version === undefined ? '' : `, Kubo ${version}`
    return [
      pass('IPFS', `${ipfshttp.node_multiaddress} is reachable, peer id ${id}${kubo}`),
      ...(unsupported === undefined ? [] : [fail('Kubo', unsupported, 'upgrade Kubo')]),
      ...(await checkDurability(durability, configFolder)),
    ]
  } catch (err) {
    if (!isClusterError(err, 'IPFS_UNREACHABLE')) return [failed('IPFS', err)]
    return [fail('IPFS', err.message, unreachableFix)]
  } finally {
    await connector.stop()
  }
}

/** Contacts nobody, since a node that has never searched must stay unknown to the routers. */
function checkNetwork({ network, bootstrap }: NonNullable<ServiceConfig['ipfs_connector']['embedded']>): Finding {
  if (network !== 'public' || bootstrap?.length !== 0) return pass('sharing', describeNetwork(network))
  return warn(
    'sharing',
    'ipfs_connector.embedded.network is public, but the node announces nothing, because it has no DHT',
    'remove the empty ipfs_connector.embedded.bootstrap, or list DHT nodes in it',
  )
}

async function checkEmbedded({
  folder,
  storage_max,
}: {
  folder: string
  storage_max: number
}): Promise<readonly Finding[]> {
  const existing = await nearestExistingFolder(folder)
  try {
    const { free } = await measureDisk(existing)
    const text = `embedded in ${folder}: ${formatBytes(free)} free on its disk`
    if (storage_max === WHOLE_DISK) return [pass('IPFS', text)]
    const limited = `${text}, storage_max is ${formatBytes(storage_max)}`
    if (free >= storage_max) return [pass('IPFS', limited)]
    return [warn('IPFS', limited, 'lower ipfs_connector.embedded.storage_max, or use a larger disk')]
  } catch (err) {
    return [fail('IPFS', `${existing}: ${errorText(err)}`, 'correct ipfs_connector.embedded.folder')]
  }
}

async function nearestExistingFolder(folder: string): Promise<string> {
  const exists = await stat(folder).then(
    () => true,
    () => false,
  )
  return exists || dirname(folder) === folder ? folder : nearestExistingFolder(dirname(folder))
}
