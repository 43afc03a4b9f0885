import { hash } from 'node:crypto'
import { join } from 'node:path'
import { type Command, scanRequestsAndEntries } from '@cluster/accounts'
import { recordOf } from '@cluster/accounts/harness'
import { PinState } from '@cluster/consensus-raft'
import { levelStores } from '@cluster/pinset'
import { silentLogger, systemClock } from '@cluster/runtime'
import { inParallel } from '@cluster/runtime/parallel'
import { checkBytes, checkRecords, SeededRandom } from '@cluster/testkit'
import { noise } from '../src/noise.ts'
import type { Peer } from '../src/peer.ts'
import { ACCOUNT, startS3Cluster } from '../src/s3-cluster.ts'
import { untilIdle } from './clusters.ts'
import { printHead, printRow, rotated, spread } from './comparison.ts'
import { SMALL_BYTES } from './content-rows.ts'
import { count, isChosen } from './options.ts'
import { cpuMs, memoryMb, seconds, timed } from './process-stats.ts'
import { LightClient } from './s3-client.ts'

/**
 * Compares a page of a listing and a put in a bucket of 1,000 objects and in a large one, each on a single embedded peer.
 * The large bucket has copies of those 1,000 objects, which are written straight into the stopped peer's state. So it has
 * a request for each object, but no more pins. Needs a build. `pnpm bench s3 --only scale [--objects N] [--rounds N]`
 */
const FEW = 1_000
const MANY = Math.ceil(count('objects', 1_000_000) / FEW) * FEW
const ROUNDS = count('rounds', 3)
const PAGES = 100
const PUTS = 100
const START_MS = 600_000

const keyOf = (n: number): string => `object-${String(n).padStart(9, '0')}`
const numberOf = (key: string): number => Number(/^object-(\d+)$/.exec(key)?.[1])
const contentOf = (key: string): Buffer => noise(key.endsWith('new') ? key : `${numberOf(key) % FEW}`)(SMALL_BYTES)

await using running = new AsyncDisposableStack()

async function copyObjects({ setup }: Peer, objects: number): Promise<void> {
  const stores = levelStores(join(setup.folder, 'raft/state'))
  const state = await PinState.open({ stores, clock: systemClock, logger: silentLogger })
  const originals = (await Array.fromAsync(scanRequestsAndEntries(state.rows, ACCOUNT, {}))).flat().map(recordOf)
  for (let from = FEW; from < objects; from += FEW) {
    const commands = originals.flatMap(({ entry, ...original }): Command[] => {
      if (entry?.kind !== 'object') return []
      const key = keyOf(from + numberOf(entry.key))
      const request = { ...original, id: hash('md5', key), entry: { ...entry, key } }
      return [{ type: 'put', how: 'create', request, allocations: [], isStored: true }]
    })
    await state.load(commands)
  }
  await state.close()
}

async function startBucket(objects: number) {
  const cluster = running.use(await startS3Cluster({ nodes: ['embedded'] }))
  const [peer] = cluster.peers
  if (peer === undefined) throw new Error('no peer has started')
  const client = running.use(new LightClient(cluster.endpointOf(peer)))
  await client.createBucket()
  const originals = Array.from({ length: FEW }, (_, n) => keyOf(n))
  await inParallel(originals, 16, (key) => client.put(key, contentOf(key)))
  await untilIdle(cluster)
  await peer.stop()
  const filling = await timed(() => copyObjects(peer, objects))
  peer.start()
  const start = await timed(() => peer.ready(START_MS))
  await untilIdle(cluster, 600)
  console.error(`${objects} objects: filled in ${seconds(filling.ms)}, ready after ${seconds(start.ms)}`)
  return { objects, peer, client, random: new SeededRandom(1), added: [] as string[] }
}

type Bucket = Awaited<ReturnType<typeof startBucket>>

/** Pages start anywhere in the bucket, so that no cache of rows helps. */
async function listPage({ objects, client, random }: Bucket): Promise<number> {
  const from = random.int(0, objects - FEW)
  const { ms, value } = await timed(() => client.list(from === 0 ? 'a' : keyOf(from - 1)))
  await checkRecords('a page', { count: FEW, at: (n) => keyOf(from + n) }, value.entries())
  return ms
}

async function put({ objects, client, random, added }: Bucket): Promise<number> {
  const key = `${keyOf(random.int(0, objects - 1))}-${added.length}-new`
  const body = contentOf(key)
  added.push(key)
  return (await timed(() => client.put(key, body))).ms
}

/** Prints the mean cost of a request. The buckets take turns, after a round that warms up. */
async function compare(title: string, buckets: readonly Bucket[], times: number, request: typeof put): Promise<void> {
  const sides = buckets.map((bucket) => ({ bucket, ms: [] as number[], cpu: [] as number[] }))
  for (let round = 0; round <= ROUNDS; round++)
    for (const { bucket, ms, cpu } of rotated(sides, round)) {
      const before = cpuMs(bucket.peer)
      const all = await Array.fromAsync({ length: times }, () => request(bucket))
      await untilIdle({ peers: [bucket.peer] }, 30)
      if (round === 0) continue
      ms.push(all.reduce((sum, each) => sum + each) / times)
      cpu.push((cpuMs(bucket.peer) - before) / times)
    }
  printRow([`${title}, ms`, ...sides.map(({ ms }) => spread(ms))])
  printRow([`${title}: CPU of the peer, ms`, ...sides.map(({ cpu }) => spread(cpu))])
}

async function readBack({ objects, client, random, added }: Bucket): Promise<void> {
  async function* listed() {
    for (let page = await client.list('a'); page.length > 0; page = await client.list(page.at(-1) ?? ''))
      for (const key of page) yield [key.endsWith('new') ? objects + added.indexOf(key) : numberOf(key), key] as const
  }
  const at = (n: number) => added[n - objects] ?? keyOf(n)
  await checkRecords('the bucket', { count: objects + added.length, at }, listed())
  const sample = Array.from({ length: FEW }, () => keyOf(random.int(0, objects - 1)))
  for (const key of [...added, ...sample]) await checkBytes(key, [contentOf(key)], await client.get(key))
}

if (isChosen('scale')) {
  const buckets = [await startBucket(FEW), await startBucket(MANY)]
  printHead(
    ROUNDS,
    buckets.map(({ objects }) => `${objects.toLocaleString('en')} objects`),
  )
  await compare('a page of 1,000 keys', buckets, PAGES, listPage)
  await compare('a put of 10 kB', buckets, PUTS, put)
  printRow(['memory of the peer without mapped files, MB', ...buckets.map(({ peer }) => `${memoryMb(peer).own}`)])
  for (const bucket of buckets) await readBack(bucket)
}
