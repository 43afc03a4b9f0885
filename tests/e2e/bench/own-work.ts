import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { startWith, untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { type Load, list, load } from './http-load.ts'
import { checkContent, fromPeer } from './read-content.ts'
import { checkImported, WrittenPins } from './read-pins.ts'
import { writeState } from './state-file.ts'

const PEERS = 3
const WRITERS = 4
const CHUNK_MEGABYTES = 16

/** Three peers with a large pinset and raft's default timeouts, and the heaviest work that clients can give them. */
export interface BusyCluster extends AsyncDisposable {
  readonly peers: readonly Peer[]
  /** The workloads, by title. All go to the leader, whose stalls are the ones that cause elections. */
  readonly workloads: Readonly<Record<string, () => Promise<unknown>>>
  /** Pins new CIDs until `work` has ended, and returns the throughput and latency of those writes. */
  writeDuring(work: () => Promise<unknown>): Promise<Load>
  /** Raft's log lines about elections since the cluster became idle. Rejected pre-votes change nothing, and are omitted. */
  elections(): readonly string[]
  /** Throws unless the cluster returns all that was imported, pinned and added. */
  readBack(): Promise<void>
}

export async function startBusyCluster(size: { pins: number; megabytes: number }): Promise<BusyCluster> {
  await using running = new AsyncDisposableStack()
  const fakes = running.use(await startFakeKubos(PEERS))
  const cluster = running.use(await TestCluster.create())
  for (const kubo of fakes.apis) {
    const peer = await cluster.addPeer({ ipfs: { kubo }, env: { IPFS_CLUSTER_LOG_LEVEL: 'info,raft:debug' } })
    // The imported pins are allocated to a peer outside the cluster, and must not be reallocated to the members.
    await peer.configure({ 'cluster.disable_repinning': true })
  }
  const state = join(cluster.folder, 'state.jsonl')
  await writeState(state, size.pins, FAKE_PEER_ID)
  const file = join(cluster.folder, 'large')
  for (let at = 0; at < size.megabytes; at += CHUNK_MEGABYTES)
    await writeFile(file, randomBytes(Math.min(CHUNK_MEGABYTES, size.megabytes - at) * 2 ** 20), { flag: 'a' })
  const { peers } = cluster
  await startWith(state, peers)
  await untilIdle(cluster)
  const status: { leader?: string } = JSON.parse(await (await fetch(`${peers[0]?.restUrl}/health/ready`)).text())
  const leader = peers.find(({ id, log }) => id === status.leader && electionsIn(log).length > 0)
  if (leader === undefined) throw new Error(`no leader has logged its election\n${cluster.logs()}`)
  const marks = peers.map(({ log }) => log.length)
  const { restUrl: url } = leader
  const allocations = () => list(`${url}/allocations`)
  const statuses = () => list(`${url}/pins`)
  const added = new Map<string, string>()
  const add = async () => added.set((await leader.ctlOk('add', '-Q', file)).trim(), file)
  const written = new WrittenPins()
  let next = 0
  const path = () => written.note(`/pins/${cidOf(`written ${next++}`)}`)
  const owned = running.move()
  return {
    peers,
    workloads: {
      '`GET /allocations`': allocations,
      '`GET /pins`': statuses,
      [`an add of ${size.megabytes} MiB`]: add,
      'all three concurrently': () => Promise.all([allocations(), statuses(), add()]),
    },
    async writeDuring(work) {
      const ended = new AbortController()
      const writes = load({ url, method: 'POST', connections: WRITERS, path, signal: ended.signal })
      const [result] = await Promise.all([writes, work().finally(() => ended.abort())])
      return result
    },
    elections: () => peers.flatMap(({ log }, i) => electionsIn(log.slice(marks[i]))),
    async readBack() {
      await checkImported(peers, size.pins)
      await written.check(peers)
      await checkContent(fromPeer(leader), added)
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

const electionsIn = (log: string): readonly string[] => log.match(/^.*\traft\tbecame (candidate|leader)\t.*$/gm) ?? []
