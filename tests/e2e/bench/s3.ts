import { execFile } from 'node:child_process'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'
import { inParallel } from '@cluster/runtime/parallel'
import { checkBytes, checkRecords } from '@cluster/testkit'
import { noise } from '../src/noise.ts'
import { startS3Cluster } from '../src/s3-cluster.ts'
import { untilIdle } from './clusters.ts'
import { printHead, printRow, rotated, spread } from './comparison.ts'
import { MIB, SMALL_BYTES } from './content-rows.ts'
import { hasGarage, type S3Servers, startGarage } from './garage.ts'
import { count, isChosen, rowsToRun } from './options.ts'
import { cpuMs, memoryMb, timed } from './process-stats.ts'
import { LightClient } from './s3-client.ts'
import type { Results } from './sides.ts'

/**
 * Times S3 requests to three embedded peers, and to three nodes of Garage if `garage` is on the PATH. Needs a build.
 * `pnpm bench s3 [--rounds N] [--mebibytes N] [--uploads N] [--only put,get,parts,get-parts,puts,gets,list]`
 */
const [ROUNDS, MEBIBYTES, UPLOADS] = [count('rounds', 3), count('mebibytes', 256), count('uploads', 500)]
const CLIENTS = 16
const PAGES = 100
const PAGE = Math.min(UPLOADS, 1_000)
const MEMORY = 'the highest peak of memory of a server, MB'

const smallKey = (n: number): string => `small-${String(n).padStart(7, '0')}`
const SMALL_KEYS = Array.from({ length: UPLOADS }, (_, n) => smallKey(n))
const contentOf = (key: string): Buffer => noise(key)(key.startsWith('small') ? SMALL_BYTES : MEBIBYTES * MIB)

interface Row {
  readonly name: string
  readonly title: string
  readonly needs?: readonly string[]
  /** The keys that the row writes. */
  readonly keys?: readonly string[]
  /** Makes its content before it starts the clock, and checks its results afterwards. Returns the milliseconds. */
  run(client: LightClient): Promise<number>
}

const writing = (method: 'put' | 'putInParts', keys: readonly string[]): Pick<Row, 'keys' | 'run'> => ({
  keys,
  async run(client) {
    const objects = keys.map((key) => [key, contentOf(key)] as const)
    return (await timed(() => inParallel(objects, CLIENTS, ([key, body]) => client[method](key, body)))).ms
  },
})

async function read(client: LightClient, keys: readonly string[]): Promise<number> {
  const bodies = new Map<string, readonly Buffer[]>()
  const get = async (key: string) => void bodies.set(key, await client.get(key))
  const { ms } = await timed(() => inParallel(keys, CLIENTS, get))
  for (const key of keys) await checkBytes(key, [contentOf(key)], bodies.get(key) ?? [])
  return ms
}

async function list(client: LightClient): Promise<number> {
  const { ms, value } = await timed(() => Array.fromAsync({ length: PAGES }, () => client.list('small')))
  for (const page of value) await checkRecords('a page', { count: PAGE, at: smallKey }, page.entries())
  return ms
}

const ROWS = rowsToRun<Row>([
  { name: 'put', title: `a put of ${MEBIBYTES} MiB`, ...writing('put', ['large']) },
  { name: 'get', title: 'its get', needs: ['put'], run: (client) => read(client, ['large']) },
  { name: 'parts', title: `${MEBIBYTES} MiB in parts of 8 MiB, 4 at a time`, ...writing('putInParts', ['parts']) },
  { name: 'get-parts', title: 'the get of those parts', needs: ['parts'], run: (client) => read(client, ['parts']) },
  { name: 'puts', title: `${UPLOADS} puts of 10 kB, ${CLIENTS} at a time`, ...writing('put', SMALL_KEYS) },
  { name: 'gets', title: 'their gets', needs: ['puts'], run: (client) => read(client, SMALL_KEYS) },
  { name: 'list', title: `${PAGES} listings of ${PAGE} keys`, needs: ['puts'], run: list },
])

/** The first endpoint is that of a follower, as two of three are. */
async function startOurs(): Promise<S3Servers> {
  const cluster = await startS3Cluster()
  const { leader } = JSON.parse(await (await fetch(`${cluster.peers[0]?.restUrl}/health/ready`)).text())
  const peers = cluster.peers.toSorted((a, b) => Number(a.id === leader) - Number(b.id === leader))
  return { ...cluster, endpoints: peers.map(cluster.endpointOf) }
}

/** Waits for background work, and flushes the page cache, so that the next row pays for neither. */
async function settle(servers: S3Servers): Promise<void> {
  await untilIdle(servers, 30)
  await promisify(execFile)('sync', ['--file-system', tmpdir()])
}

async function measure(start: () => Promise<S3Servers>): Promise<Results> {
  await using servers = await start()
  using open = new DisposableStack()
  const clients = servers.endpoints.map((endpoint) => open.use(new LightClient(endpoint)))
  const [client] = clients
  if (client === undefined) throw new Error('no server has started')
  await client.createBucket()
  await client.put('first', Buffer.from('connects the servers'))
  await settle(servers)
  const cpu = () => servers.peers.reduce((sum, each) => sum + cpuMs(each), 0) / 1_000
  const results: Results = new Map()
  for (const { name, title, run } of ROWS) {
    const before = cpu()
    results.set(`${title}, s`, (await run(client)) / 1_000)
    await settle(servers)
    results.set(`${name}: CPU of the servers, s`, cpu() - before)
  }
  results.set(MEMORY, Math.max(...servers.peers.map((each) => memoryMb(each).peak)))
  const written = ROWS.flatMap(({ keys = [] }) => keys)
  for (const each of clients) await read(each, written)
  return results
}

if (ROWS.length > 0) {
  const isCompared = hasGarage()
  if (!isCompared) console.error('measuring without Garage: `garage` is not on the PATH')
  const side = (title: string, start: () => Promise<S3Servers>) => ({ title, start, rounds: [] as Results[] })
  const [ours, garage] = [side('ours, embedded', startOurs), side('Garage', startGarage)]
  const sides = isCompared ? [ours, garage] : [ours]
  for (let round = 0; round < ROUNDS; round++)
    for (const { start, rounds } of rotated(sides, round)) rounds.push(await measure(start))

  const valuesOf = (rounds: readonly Results[], title: string) => rounds.flatMap((each) => each.get(title) ?? [])
  const print = (title: string) => printRow([title, ...sides.map(({ rounds }) => spread(valuesOf(rounds, title)))])
  printHead(
    ROUNDS,
    sides.map(({ title }) => title),
  )
  for (const { name, title } of ROWS.filter(({ name }) => isChosen(name))) {
    print(`${title}, s`)
    const theirs = valuesOf(garage.rounds, `${title}, s`)
    const ratios = valuesOf(ours.rounds, `${title}, s`).map((own, round) => own / (theirs[round] ?? Number.NaN))
    if (isCompared) printRow([`${name}: ratio to Garage`, spread(ratios), ''])
    print(`${name}: CPU of the servers, s`)
  }
  print(MEMORY)
}
