import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { errorText, pinOf } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { eventually, MemoryLogger, systemClock } from '@cluster/testkit'
import { read } from './requests.ts'
import type { Site } from './site.ts'

/**
 * The number of concurrent reads. It is low because the reads share one connection, and too many of them could all time
 * out on a busy machine.
 */
const PARALLEL = 4
/** A block that does not arrive within this time counts as missing. A busy machine can take many seconds per block. */
const PIN_TIMEOUT = '120s'

export interface Wanted {
  readonly cid: string
  /** How many levels below the root are read. -1 means all. */
  readonly depth: number
}

/**
 * Reads all blocks of the wanted content through a fresh, empty IPFS node that is connected only to the IPFS nodes of
 * `sites`. Returns the error for each CID that cannot be read.
 */
export async function readAll(sites: readonly Site[], wanted: readonly Wanted[]): Promise<ReadonlyMap<string, string>> {
  await using resources = new AsyncDisposableStack()
  const folder = await mkdtemp(`${tmpdir()}/cluster-soak-`)
  resources.defer(() => rm(folder, { recursive: true, force: true }))
  const config = embeddedConfig.parse({
    folder,
    listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'],
    pin_timeout: PIN_TIMEOUT,
  })
  const node = new EmbeddedConnector({ config, clock: systemClock, log: new MemoryLogger() })
  await node.start()
  resources.defer(() => node.stop())
  for (const site of sites) await connect(node, site)

  const missing = new Map<string, string>()
  const waiting = wanted.values()
  const next = async () => {
    for (const { cid, depth } of waiting) {
      await node.pin({ ...pinOf(cid), maxDepth: depth }).catch((err) => missing.set(cid, errorText(err)))
    }
  }
  await Promise.all(Array.from({ length: PARALLEL }, next))
  return missing
}

async function connect(node: EmbeddedConnector, { peer }: Site): Promise<void> {
  await eventually(
    async () => {
      const { ipfs }: { ipfs: { id: string; addresses: readonly string[] } } = JSON.parse(await read(peer, '/id'))
      await node.connectSwarms(ipfs.addresses)
      return (await node.swarmPeers()).includes(ipfs.id)
    },
    { timeoutMs: 30_000, intervalMs: 200 },
  )
}
