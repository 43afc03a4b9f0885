import { randomFillSync } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cpuMs, memoryMb, timed } from './process-stats.ts'
import { checkContent, fromPeer } from './read-content.ts'

/**
 * Fills one peer that has an embedded node with uploads of random data, each until it is pinned. For each GiB it prints
 * the speed, the bytes that the peer wrote per byte stored, and its memory. `pnpm bench fill [--gibibytes N]`. Needs a
 * build, Linux, and that much space in TMPDIR. Exits with 1 if a target is missed.
 */
const { values } = parseArgs({ options: { gibibytes: { type: 'string', default: '2' } } })
const GIBIBYTES = Number(values.gibibytes)
if (!Number.isInteger(GIBIBYTES) || GIBIBYTES < 1)
  throw new RangeError(`--gibibytes ${values.gibibytes}: use 1 or more`)

const MIB = 2 ** 20
const UPLOAD_MIB = 256
const BLOCK_BYTES = 262_144
const BOUNDARY = 'a-boundary-that-random-data-does-not-contain'
const MIN_SPEED_RATIO = 0.8
const MAX_WRITTEN = 1.5

const noise = randomFillSync(Buffer.alloc(MIB))

/** The content of an upload. A new start makes each block unique, at little cost for the client. */
function* contentOf(n: number): Generator<Buffer> {
  for (let i = 0; i < UPLOAD_MIB; i++) {
    const chunk = Buffer.from(noise)
    for (let at = 0; at < MIB; at += BLOCK_BYTES) chunk.write(`${n} ${i} ${at} `, at)
    yield chunk
  }
}

function* form(n: number): Generator<string | Buffer> {
  yield `--${BOUNDARY}\r\ncontent-disposition: form-data; name="file"; filename="file"\r\n\r\n`
  yield* contentOf(n)
  yield `\r\n--${BOUNDARY}--\r\n`
}

/** Returns the CID. */
async function upload({ restUrl, id }: Peer, n: number): Promise<string> {
  const headers = { 'content-type': `multipart/form-data; boundary=${BOUNDARY}` }
  const post = request(`${restUrl}/add?stream-channels=false`, { method: 'POST', headers })
  const [[response]] = await Promise.all([once(post, 'response'), pipeline(form(n), post)])
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(`the upload failed: ${body}`)
  const { cid } = JSON.parse(body).at(-1)
  const url = `${restUrl}/pins/${cid}`
  const isPinned = async () => JSON.parse(await (await fetch(url)).text()).peer_map[id].status === 'pinned'
  await eventually(isPinned, { timeoutMs: 60_000, intervalMs: 20 })
  return cid
}

/** The bytes that the process has passed to `write` and its relatives, for files and sockets. */
const writtenBy = ({ pid }: Peer): number => Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])

await using cluster = await TestCluster.create()
const peer = await cluster.addPeer()
await cluster.startFixed()
console.log('| GiB | MiB/s | CPU s | bytes written per byte | memory, MB | without mapped files | open files |')
console.log('| --- | --- | --- | --- | --- | --- | --- |')
const cids: string[] = []
const speeds: number[] = []
const writtenAtStart = writtenBy(peer)
for (let gibibyte = 1; gibibyte <= GIBIBYTES; gibibyte++) {
  const [written, cpu] = [writtenBy(peer), cpuMs(peer)]
  const { ms } = await timed(async () => {
    for (let done = 0; done < 1_024; done += UPLOAD_MIB) cids.push(await upload(peer, cids.length))
  })
  const speed = 1_024_000 / ms
  speeds.push(speed)
  const { all, own } = memoryMb(peer)
  const costs = [((cpuMs(peer) - cpu) / 1_000).toFixed(1), ((writtenBy(peer) - written) / (1_024 * MIB)).toFixed(2)]
  const files = readdirSync(`/proc/${peer.pid}/fd`).length
  console.log(`| ${[gibibyte, speed.toFixed(0), ...costs, all, own, files].join(' | ')} |`)
}
const ratio = (speeds.at(-1) ?? 0) / (speeds[0] ?? 1)
const written = (writtenBy(peer) - writtenAtStart) / (GIBIBYTES * 1_024 * MIB)
await checkContent(
  fromPeer(peer),
  cids.map((cid, n) => [cid, contentOf(n)]),
)
console.log(`\nThe last GiB is ${ratio.toFixed(2)} times as fast as the first (target: at least ${MIN_SPEED_RATIO}).`)
console.log(`The peer wrote ${written.toFixed(2)} bytes per byte (target: below ${MAX_WRITTEN}).`)
if (ratio < MIN_SPEED_RATIO || written >= MAX_WRITTEN) process.exitCode = 1
