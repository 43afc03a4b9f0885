import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { get } from 'node:http'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Kubo, kuboMissing } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway } from '../src/gateway.ts'
import type { Peer } from '../src/peer.ts'
import { untilIdle } from './clusters.ts'
import { printHead, printRow, rotated, spread } from './comparison.ts'
import { load } from './http-load.ts'
import { isChosen } from './options.ts'
import { timed } from './process-stats.ts'
import { checkContent } from './read-content.ts'

/**
 * Reads the same content from Kubo's gateway and from ours. Prints the table of docs/reference/performance.md#gateway. Needs a
 * build, and the Go compiler for Kubo.
 *
 * `pnpm bench gateway [--rounds N] [--seconds N] [--mebibytes N] [--only gateway]`
 */
const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    mebibytes: { type: 'string', default: '256' },
  },
  // `pnpm bench` passes the same arguments to several benchmarks.
  strict: false,
})
const [ROUNDS, SECONDS, MEBIBYTES] = [Number(values.rounds), Number(values.seconds), Number(values.mebibytes)]
const CONNECTIONS = 16
const PER_FOLDER = 100
/** Twice as many bytes as the gateway's block cache holds. */
const FILES = 6_500
const pathOf = (n: number): string => `${Math.floor(n / PER_FOLDER)}/${n}.html`

async function writeSite(folder: string): Promise<void> {
  for (let n = 0; n < FILES; n++) {
    if (n % PER_FOLDER === 0) await mkdir(join(folder, String(n / PER_FOLDER)), { recursive: true })
    await writeFile(join(folder, pathOf(n)), randomBytes(5_000).toString('hex'))
  }
  await writeFile(join(folder, 'large.bin'), randomBytes(MEBIBYTES << 20))
}

const bytesOf = (url: string): Promise<number> =>
  new Promise((resolve, reject) => {
    get(url, (response) => {
      let bytes = 0
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length
      })
      response.on('end', () => resolve(bytes)).on('error', reject)
    }).on('error', reject)
  })

/** Each side reads on where it stopped, so that a short round does not find its files in a cache. */
const positions = new Map<string, number>()
const smallFiles = (files: number) => async (url: string, root: string) => {
  const from = positions.get(url) ?? 0
  const path = (n: number) => `/ipfs/${root}/${pathOf((from + n) % files)}`
  const { perSecond, count } = await load({
    url,
    host: new URL(url).host,
    connections: CONNECTIONS,
    seconds: SECONDS,
    path,
  })
  positions.set(url, from + count)
  return perSecond
}

const ROWS: Readonly<Record<string, (url: string, root: string) => Promise<number>>> = {
  '200 files of 10 kB, requests/s': smallFiles(200),
  [`${FILES.toLocaleString('en')} files of 10 kB, requests/s`]: smallFiles(FILES),
  [`one file of ${MEBIBYTES} MiB, MiB/s`]: async (url, root) => {
    const { ms, value: bytes } = await timed(() => bytesOf(`${url}/ipfs/${root}/large.bin`))
    if (bytes !== MEBIBYTES << 20) throw new Error(`${url} sent ${bytes} bytes of ${MEBIBYTES} MiB`)
    return MEBIBYTES / (ms / 1_000)
  },
}

async function compare(): Promise<void> {
  await using kubo = await Kubo.start()
  await using withKubo = await TestCluster.create()
  await using embedded = await TestCluster.create()
  const beside = await withKubo.addPeer({ ipfs: { kubo: kubo.api } })
  const [holder, front] = [await embedded.addPeer(), await embedded.addPeer()]
  const urlOf = async (peer: Peer) => `http://127.0.0.1:${await enableGateway(peer)}`
  const sides = [
    { title: "Kubo's gateway", url: await kubo.gatewayUrl() },
    { title: 'ours with Kubo', url: await urlOf(beside) },
    { title: 'ours, embedded', url: await urlOf(holder) },
    { title: 'ours, from another peer', url: await urlOf(front) },
  ]
  await Promise.all([withKubo.startFixed(), embedded.startFixed()])
  const site = join(embedded.folder, 'site')
  await writeSite(site)
  const add = async (peer: Peer) => {
    const flags = ['--cid-version', '1', '--rmin', '1', '--rmax', '1', '--allocations', peer.id]
    return (await peer.ctlOk('add', '-r', '-Q', '--wait', ...flags, site)).trim()
  }
  const root = await add(beside)
  if ((await add(holder)) !== root) throw new Error('the clusters gave the same content other CIDs')

  const lines: string[][] = []
  for (const [title, measure] of Object.entries(ROWS)) {
    const samples = new Map(sides.map((side) => [side, [] as number[]]))
    // The first round warms up the compilers and the page cache.
    for (let round = 0; round <= ROUNDS; round++)
      for (const side of rotated(sides, round)) {
        await untilIdle({ peers: [kubo, beside, holder, front] }, 30, 10)
        const value = await measure(side.url, root)
        if (round > 0) samples.get(side)?.push(value)
      }
    const [base = [], ...ours] = samples.values()
    const ratios = ours.map((own) => spread(own.map((value, round) => value / (base[round] ?? Number.NaN))))
    lines.push([title, ...[base, ...ours].map(spread)], ['ratio to Kubo', '', ...ratios])
  }
  for (const { url } of sides) await checkContent((path) => fetch(`${url}/ipfs/${path}`), [[root, site]])
  printHead(
    ROUNDS,
    sides.map(({ title }) => title),
  )
  for (const line of lines) printRow(line)
}

if (isChosen('gateway')) {
  const missing = await kuboMissing()
  if (missing === undefined) await compare()
  else console.error(`skipping the gateway: ${missing}`)
}
