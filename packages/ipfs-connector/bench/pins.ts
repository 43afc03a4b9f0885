/**
 * Measures pin throughput and CPU time per pin against a zero-latency fake Kubo, and block write throughput into the
 * fake and into an embedded node.
 * Run: node --conditions=@cluster/source packages/ipfs-connector/bench/pins.ts
 */
import { fork } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Block, type IpfsConnector, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { systemClock } from '@cluster/runtime'
import { checkBytes, checkRecords, MemoryLogger } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'

const PINS = 10_000
const deps = { clock: systemClock, log: new MemoryLogger() }

const blockOf = (data: Uint8Array): Block => {
  const cid = CID.createV1(0x55, create(0x12, createHash('sha256').update(data).digest())).toString()
  return { cid, data }
}
const blocksOf = (count: number, size: number): Block[] =>
  Array.from({ length: count }, () => blockOf(randomBytes(size)))

/** Calls `run`, and returns the elapsed wall-clock time and the CPU time that this process used during the call. */
const timed = async (run: () => Promise<unknown>): Promise<{ ms: number; cpuMs: number }> => {
  const [start, cpu] = [performance.now(), process.cpuUsage()]
  await run()
  const { user, system } = process.cpuUsage(cpu)
  return { ms: performance.now() - start, cpuMs: (user + system) / 1_000 }
}

const pinAll = (connector: IpfsConnector, blocks: readonly Block[], concurrency: number) => {
  const waiting = [...blocks]
  const worker = async () => {
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) await connector.pin(pinOf(next.cid))
  }
  return Promise.all(Array.from({ length: concurrency }, worker))
}

/** Throws unless the node has the pins of these blocks, and no others. */
async function checkPins(connector: IpfsConnector, blocks: readonly Block[]): Promise<void> {
  const numbers = new Map(blocks.map(({ cid }, n) => [cid, n]))
  const listed = await Array.fromAsync(connector.pinLs(), ({ cid }) => [numbers.get(cid) ?? -1, cid] as const)
  await checkRecords('IPFS', { count: blocks.length, at: (n) => blocks[n]?.cid }, listed)
}

async function checkBlocks(connector: IpfsConnector, blocks: readonly Block[]): Promise<void> {
  for (const { cid, data } of blocks)
    await checkBytes(cid, [data], [await connector.blockGet(cid, { isOffline: true })])
}

const child = fork(join(import.meta.dirname, 'fake-kubo.ts'), { execArgv: ['--conditions=@cluster/source'] })
const [address] = await once(child, 'message')
const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: address }), ...deps })
const folder = await mkdtemp(join(tmpdir(), 'bench-embedded-'))
const config = embeddedConfig.parse({ folder, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
const embedded = new EmbeddedConnector({ config, ...deps })
await embedded.start()

const pinned: Block[] = []
for (const concurrency of [10, 100]) {
  const blocks = blocksOf(PINS, 32)
  const { ms, cpuMs } = await timed(() => pinAll(kubo, blocks, concurrency))
  pinned.push(...blocks)
  await checkPins(kubo, pinned)
  const rate = Math.round((PINS / ms) * 1_000)
  console.log(
    `fake Kubo, ${concurrency} pins at a time: ${rate} pins/s, ${Math.round((cpuMs / PINS) * 1_000)} us CPU each`,
  )
}
for (const [name, connector] of [['fake Kubo', kubo] as const, ['embedded', embedded] as const]) {
  for (const [count, size] of [[5_000, 1_024] as const, [400, 262_144] as const]) {
    const blocks = blocksOf(count, size)
    const { ms, cpuMs } = await timed(() => connector.blockPut(ReadableStream.from(blocks)))
    await checkBlocks(connector, blocks)
    const megabytes = (count * size) / 1e6
    const rates = `${Math.round((count / ms) * 1_000)} blocks/s, ${Math.round((megabytes / ms) * 1_000)} MB/s`
    console.log(`${name}, blocks of ${size} bytes: ${rates}, ${(cpuMs / megabytes).toFixed(1)} ms CPU per MB`)
  }
}
const local = blocksOf(2_000, 1_024)
await embedded.blockPut(ReadableStream.from(local))
const { ms } = await timed(() => pinAll(embedded, local, 10))
await checkPins(embedded, local)
await checkBlocks(embedded, local)
console.log(`embedded, 10 pins of local content at a time: ${Math.round((local.length / ms) * 1_000)} pins/s`)

await embedded.stop()
await kubo.stop()
child.kill()
await rm(folder, { recursive: true })
