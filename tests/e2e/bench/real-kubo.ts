import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { eventually, Kubo, kuboMissing } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { postAll } from './load.ts'
import { seconds, timed } from './process-stats.ts'
import { checkContent, fromKubo } from './read-content.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * Benchmarks one peer with a real Kubo. It measures the pinning of content that Kubo already has, and compares `ctl
 * add` with `ipfs add` for content of the same size.
 * `node --conditions=@cluster/source tests/e2e/bench/real-kubo.ts [--pins N] [--megabytes N] [--files N]`. Needs a
 * build and Go.
 */
const { values } = parseArgs({
  options: {
    pins: { type: 'string', default: '10000' },
    megabytes: { type: 'string', default: '1024' },
    files: { type: 'string', default: '5000' },
  },
  strict: false,
})
const [PINS, MEGABYTES, FILES] = [values.pins, values.megabytes, values.files].map(Number)
const FILE_BYTES = 2_048
const ADD_BATCH = 1_000
const CLIENTS = 10
const ADD_ROUNDS = 5

/** Stores small blocks in Kubo without pinning them, and returns their CIDs. */
async function localContent(kubo: Kubo, count: number): Promise<string[]> {
  const cids: string[] = []
  for (let at = 0; at < count; at += ADD_BATCH) {
    const form = new FormData()
    for (let n = at; n < Math.min(at + ADD_BATCH, count); n++) {
      form.append('file', new Blob([randomBytes(64)]), String(n))
    }
    const response = await fetch(`${kubo.url}/add?pin=false&cid-version=1`, { method: 'POST', body: form })
    for (const line of (await response.text()).trimEnd().split('\n')) cids.push(String(JSON.parse(line).Hash))
  }
  return cids
}

async function pins(kubo: Kubo, peer: Peer): Promise<void> {
  const count = PINS ?? 0
  const byKubo = async (name: string) => {
    const urls = (await localContent(kubo, count)).map((cid) => `${kubo.url}/pin/add?arg=${cid}&progress=true${name}`)
    return timed(() => postAll(urls, CLIENTS))
  }
  const alone = await byKubo('')
  // Also measure named pins: the cluster names its pins, which costs Kubo five disk writes per pin instead of four.
  const named = await byKubo('&name=bench')
  const written = new WrittenPins()
  const byCluster = (await localContent(kubo, count)).map((cid) => written.note(`${peer.restUrl}/pins/${cid}`))
  const cluster = await timed(async () => {
    await postAll(byCluster, CLIENTS * 4)
    const left = async () => (await fetch(`${peer.restUrl}/pins?filter=queued,pinning,pin_error`)).text()
    await eventually(async () => (await left()) === '', { timeoutMs: 300_000, intervalMs: 100 })
  })
  await written.check([peer])
  console.log(
    `${count} pins of content that Kubo has: PINNED after ${seconds(cluster.ms)}; ` +
      `Kubo alone, ${CLIENTS} at a time: ${seconds(alone.ms)}; ${(alone.ms / cluster.ms).toFixed(2)} of its rate, and ` +
      `${(named.ms / cluster.ms).toFixed(2)} of that for pins with a name`,
  )
}

/**
 * Gives `ipfs add` and `ctl add` the same starting conditions. Flushes earlier writes to disk, and touches the memory
 * that the page cache will use. A virtual machine must get long-unused memory back from its host page by page, which
 * takes seconds per GiB.
 */
async function settle(folder: string): Promise<void> {
  const file = join(folder, 'settle')
  const part = Buffer.alloc(2 ** 24)
  for (let at = 0; at < (MEGABYTES ?? 0) * 1.5; at += 16) await writeFile(file, part, { flag: 'a' })
  await rm(file)
  await promisify(execFile)('sync')
}

/** Alternates `ipfs add` and `ctl add`, each with fresh content from `make`. */
async function adds(what: string, kubo: Kubo, peer: Peer, make: (name: string) => Promise<string>): Promise<void> {
  const rounds: { ctl: number; ipfs: number; ratio: number }[] = []
  for (let round = 0; round < ADD_ROUNDS; round++) {
    const [first, second] = [await make(`${round}a`), await make(`${round}b`)]
    await settle(peer.setup.folder)
    const { ms: ipfs, value: firstCid } = await timed(() => kubo.ipfs('add', '-r', '-Q', first))
    await settle(peer.setup.folder)
    const { ms: ctl, value: secondCid } = await timed(() => peer.ctlOk('add', '-r', '-Q', second))
    await checkContent(fromKubo(kubo), [
      [firstCid.trim(), first],
      [secondCid.trim(), second],
    ])
    rounds.push({ ctl, ipfs, ratio: ipfs / ctl })
    await Promise.all([first, second].map((path) => rm(path, { recursive: true })))
  }
  rounds.sort((a, b) => a.ratio - b.ratio)
  const { ctl, ipfs, ratio } = rounds[ADD_ROUNDS >> 1] ?? { ctl: 0, ipfs: 0, ratio: 0 }
  console.log(
    `add of ${what}: ${ratio.toFixed(2)} of the ipfs add rate (goal: at least 0.7), median of ${ADD_ROUNDS}, ` +
      `ctl ${seconds(ctl)}, ipfs ${seconds(ipfs)}; all: ${rounds.map((each) => each.ratio.toFixed(2)).join(', ')}`,
  )
}

const missing = await kuboMissing()
if (missing !== undefined) {
  console.log(`skipped: ${missing}`)
} else {
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  await pins(kubo, peer)
  await adds(`${MEGABYTES} MiB`, kubo, peer, async (name) => {
    const file = join(cluster.folder, name)
    for (let at = 0; at < (MEGABYTES ?? 0); at += 16) {
      await writeFile(file, randomBytes(Math.min(16, (MEGABYTES ?? 0) - at) * 2 ** 20), { flag: 'a' })
    }
    return file
  })
  await adds(`${FILES} files of ${FILE_BYTES} B`, kubo, peer, async (name) => {
    const folder = join(cluster.folder, `folder-${name}`)
    await mkdir(folder)
    for (let n = 0; n < (FILES ?? 0); n++) await writeFile(join(folder, String(n)), randomBytes(FILE_BYTES))
    return folder
  })
}
