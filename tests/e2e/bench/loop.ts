import { randomBytes } from 'node:crypto'
import { readdir, writeFile } from 'node:fs/promises'
import { constants, setPriority } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FAKE_PEER_ID, Kubo } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { startWith, untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { list } from './http-load.ts'
import { loopDelays, watched } from './loop-delays.ts'
import { memoryMb, seconds, timed } from './process-stats.ts'
import { writeState } from './state-file.ts'

/**
 * Measures a peer's event-loop stalls, which delay raft, while a large pinset is listed and a large file is added.
 * `node --conditions=@cluster/source tests/e2e/bench/loop.ts [--pins N] [--megabytes N] [--kubo | --peers N]`. Needs a
 * build.
 * With `--peers`, the file and the lists cross the network, and the worst result of all peers is reported.
 * With `--kubo`, a real Kubo holds the pins. Set `TMPDIR=/dev/shm` in that case, since Kubo fsyncs on every pin.
 */
const { values } = parseArgs({
  options: {
    pins: { type: 'string', default: '1000000' },
    megabytes: { type: 'string', default: '1024' },
    kubo: { type: 'boolean' },
    peers: { type: 'string', default: '1' },
  },
  strict: false,
})
const PINS = Number(values.pins)
const MEGABYTES = Number(values.megabytes)
const PEERS = Number(values.peers)
if (values.kubo === true && PEERS > 1) throw new Error('--kubo supports only one peer: omit --kubo or --peers')

const ADD_BATCH = 1_000

/** Starts a Kubo that holds the pins written by `writeState`. */
async function filledKubo(): Promise<Kubo> {
  const kubo = await Kubo.start()
  for (let at = 0; at < PINS; at += ADD_BATCH) {
    const body = new FormData()
    for (let n = at; n < Math.min(at + ADD_BATCH, PINS); n++) body.append('file', new Blob([`pin ${n}`]), String(n))
    const response = await fetch(`${kubo.url}/add?cid-version=1`, { method: 'POST', body })
    const text = await response.text()
    if (!response.ok) throw new Error(`Kubo failed to add the batch starting at pin ${at}: ${text}`)
  }
  return kubo
}

await using kubo = values.kubo === true ? await filledKubo() : undefined
using fakes = kubo === undefined ? await startFakeKubos(PEERS) : undefined
await using cluster = await TestCluster.create()
for (const api of kubo === undefined ? (fakes?.apis ?? []) : [kubo.api]) {
  const added = await cluster.addPeer({ ipfs: { kubo: api }, env: watched })
  // Without a real Kubo, the pins are allocated to a peer outside the cluster. Disable repinning, so that they are not
  // reallocated to the members.
  await added.configure({ 'cluster.disable_repinning': true })
}
const { peers } = cluster
const [peer] = peers
if (peer === undefined) throw new Error(`--peers is ${values.peers}: it must be 1 or more`)
const state = join(cluster.folder, 'state.jsonl')
await writeState(state, PINS, kubo === undefined ? FAKE_PEER_ID : undefined)
const file = join(cluster.folder, 'large')
for (let at = 0; at < MEGABYTES; at += 16) {
  await writeFile(file, randomBytes(Math.min(16, MEGABYTES - at) * 2 ** 20), { flag: 'a' })
}
await startWith(state, peers)
await untilIdle(cluster)
await loopDelays(peers)

const add = () => peer.ctlOk('add', '-Q', file)
const lists = (...paths: readonly string[]) => Promise.all(paths.map((path) => list(`${peer.restUrl}${path}`)))
async function measure(): Promise<void> {
  for (const [what, run] of [
    [`GET /allocations of ${PINS} pins`, () => lists('/allocations')],
    [`GET /pins of ${PINS} pins`, () => lists('/pins')],
    [`add of ${MEGABYTES} MiB`, add],
    ['all concurrently', () => Promise.all([lists('/allocations', '/pins'), add()])],
  ] as const) {
    const { ms } = await timed<unknown>(run)
    console.log(`${what}, ${seconds(ms)}: ${await loopDelays(peers)}`)
  }
}

console.log('The peer shares the cores with its clients and with IPFS:')
await measure()
// Lower the priority of every thread, because Linux sets priorities per thread. `ctl` inherits the priority of this
// process.
for (const pid of [process.pid, (kubo ?? fakes)?.pid])
  for (const thread of await readdir(`/proc/${pid}/task`)) setPriority(Number(thread), constants.priority.PRIORITY_LOW)
console.log('Clients and IPFS have the lowest priority, so that the peer need not wait for a core:')
await measure()
await untilIdle(cluster)
for (const { all, own } of peers.map(memoryMb))
  console.log(`idle afterwards: ${all} MB, ${own} MB without mapped files`)
