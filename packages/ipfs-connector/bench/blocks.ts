/**
 * Measures the time and memory that an embedded node takes to pin, collect and scrub one DAG of many small blocks.
 * Run: pnpm bench blocks [--blocks 200000,2000000] [--shapes raw,dag-pb,files]
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type Block, pinOf } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { create } from 'multiformats/hashes/digest'

/** As in a UnixFS file. */
const FANOUT = 174
const GARBAGE_SHARE = 0.1
const WARM_UP_BLOCKS = 5_000
const SAMPLE_MS = 1_000
/** A full garbage collection is slow, so a long step is sampled less and less often. */
const SAMPLE_SHARE = 0.05

setFlagsFromString('--expose-gc')
const gc: () => void = runInNewContext('gc')

type Put = (code: number, data: Uint8Array) => CID
const parentOf = (put: Put, links: readonly CID[]): CID =>
  put(dagPb.code, dagPb.encode({ Links: links.map((Hash) => ({ Hash })) }))

/** Each stores one item at the bottom of the tree: a chunk of CIDv1 or of CIDv0 content, or a small file of a backup. */
const SHAPES: Readonly<Record<string, (put: Put, data: Uint8Array) => CID>> = {
  raw: (put, data) => put(raw.code, data),
  'dag-pb': (put, Data) => put(dagPb.code, dagPb.encode({ Data, Links: [] })),
  files: (put, data) => parentOf(put, [put(raw.code, data)]),
}

/** Stores a balanced tree of about `count` blocks, with garbage in between. */
async function fill(ipfs: EmbeddedConnector, shape: string, count: number) {
  const itemOf = SHAPES[shape] ?? assert.fail(`unknown shape "${shape}": choose from ${Object.keys(SHAPES).join(', ')}`)
  const batch: Block[] = []
  let [stored, garbage] = [0, 0]
  const put: Put = (code, data) => {
    const cid = CID.createV1(code, create(0x12, hash('sha256', data, 'buffer')))
    batch.push({ cid: cid.toString(), data })
    stored++
    return cid
  }
  const dataOf = () => Buffer.from(`${shape} ${stored}`.padEnd(100))
  const levels: CID[][] = []
  const link = (cid: CID, level: number): void => {
    levels[level] ??= []
    const links = levels[level]
    if (links.length === FANOUT) link(parentOf(put, links.splice(0)), level + 1)
    links.push(cid)
  }
  let root = ''
  async function* blocks(): AsyncGenerator<Block> {
    while (stored - garbage < count) {
      link(itemOf(put, dataOf()), 0)
      for (; garbage < (stored - garbage) * GARBAGE_SHARE; garbage++) put(raw.code, dataOf())
      yield* batch.splice(0)
    }
    for (const [level, links] of levels.entries()) {
      const parent = parentOf(put, links)
      if (level + 1 < levels.length) link(parent, level + 1)
      else root = parent.toString()
    }
    yield* batch
  }
  await ipfs.blockPut(blocks(), { isHashed: true })
  return { pin: pinOf(root), blocks: stored - garbage, garbage }
}

/** Reads a DAG, and returns its number of blocks. Throws if one is missing, or is not what its CID was made from. */
async function readDag(ipfs: EmbeddedConnector, cid: CID): Promise<number> {
  const data = await ipfs.blockGet(cid.toString(), { isOffline: true })
  assert(hash('sha256', data, 'buffer').equals(cid.multihash.digest), `${cid} has other bytes than were stored`)
  let blocks = 1
  if (cid.code === dagPb.code) for (const { Hash } of dagPb.decode(data).Links) blocks += await readDag(ipfs, Hash)
  return blocks
}

function liveBytes(): number {
  // The second collection waits until the first has freed its buffers.
  gc()
  gc()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

/** The time without the forced collections, and the peak growth of the memory that survives them. */
async function measure(run: (sample: () => void) => Promise<void>): Promise<{ ms: number; bytes: number }> {
  const before = liveBytes()
  const start = performance.now()
  let [bytes, samplingMs] = [0, 0]
  const sample = (): void => {
    const at = performance.now()
    bytes = Math.max(bytes, liveBytes() - before)
    samplingMs += performance.now() - at
  }
  const tick = (): void => {
    sample()
    timer = setTimeout(tick, Math.max(SAMPLE_MS, (performance.now() - start) * SAMPLE_SHARE))
  }
  let timer = setTimeout(tick, SAMPLE_MS)
  await run(sample).finally(() => clearTimeout(timer))
  return { ms: performance.now() - start - samplingMs, bytes }
}

async function* rowsOf(shape: string, count: number): AsyncGenerator<string> {
  await using stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'bench-blocks-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const config = embeddedConfig.parse({ folder, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'], network: 'private' })
  const ipfs = new EmbeddedConnector({ config })
  await ipfs.start()
  stack.defer(() => ipfs.stop())
  const { pin, blocks, garbage } = await fill(ipfs, shape, count)
  const steps: Record<string, Parameters<typeof measure>[0]> = {
    pin: (sample) => ipfs.pin(pin, { isOffline: true, onProgress: (done) => done.blocks === blocks && sample() }),
    async collect(sample) {
      let removed = 0
      for await (const _ of ipfs.repoGc()) if (removed++ === 0) sample()
      // Rare false positives keep garbage.
      assert(removed <= garbage && removed >= garbage * 0.999, `removed ${removed} of ${garbage} blocks`)
    },
    async scrub() {
      assert(await ipfs.scanBlocks({ from: [], onRead: async () => {}, onBad: (cid) => assert.fail(`${cid} is bad`) }))
      assert.equal((await ipfs.readBack(pin, { isWhole: true, skipsLeaves: true, pass: {} })).bad, 0)
    },
  }
  for (const [step, run] of Object.entries(steps)) {
    const { ms, bytes } = await measure(run)
    const columns = [ms / 1_000, (ms * 1_000) / blocks, bytes / 1e6, bytes / blocks].map((n) => n.toFixed(1))
    yield `| ${[shape, count.toLocaleString('en'), step, ...columns].join(' | ')} |`
  }
  assert.equal(await readDag(ipfs, CID.parse(pin.cid)), blocks)
}

const { values } = parseArgs({
  options: {
    blocks: { type: 'string', default: '200000,2000000' },
    shapes: { type: 'string', default: Object.keys(SHAPES).join() },
  },
})
const counts = values.blocks.split(',').map(Number)
if (!counts.every((count) => Number.isSafeInteger(count) && count > 0))
  throw new Error(`--blocks ${values.blocks}: give positive whole numbers, such as 200000,2000000`)

console.log('| shape | blocks | step | s | µs per block | MB | bytes per block |')
console.log(`${'| --- '.repeat(7)}|`)
for (const shape of values.shapes.split(',')) {
  // Compiled code would otherwise count as memory of the first rows.
  await Array.fromAsync(rowsOf(shape, WARM_UP_BLOCKS))
  for (const count of counts) for await (const row of rowsOf(shape, count)) console.log(row)
}
