import { expect, onTestFinished } from 'vitest'
import { within } from './checks.ts'
import { TestCluster } from './cluster.ts'
import { FetchGate } from './fetch-gate.ts'
import type { Peer } from './peer.ts'
import { addText, pinnedEverywhere } from './pins.ts'

/** A real or a fake Kubo. */
interface Daemon extends AsyncDisposable {
  readonly api: string
}

export interface Member<Kubo> {
  readonly peer: Peer
  readonly kubo: Kubo
  readonly gate: FetchGate
}

/** Creates stopped peers, each with a Kubo behind a `FetchGate`. Everything is cleaned up after the test. */
export async function gatedCluster<Kubo extends Daemon>(count: number, startKubo: () => Promise<Kubo>) {
  const all = new AsyncDisposableStack()
  onTestFinished(() => all.disposeAsync())
  const kubos = await Promise.all(Array.from({ length: count }, async () => all.use(await startKubo())))
  const gates = await Promise.all(kubos.map(async ({ api }) => all.use(await FetchGate.before(api))))
  const cluster = all.use(await TestCluster.create())
  const members: Member<Kubo>[] = []
  for (const [i, gate] of gates.entries()) {
    const [[peer], kubo] = [await cluster.newPeers(1, { ipfs: { kubo: gate.api } }), kubos[i]]
    if (peer !== undefined && kubo !== undefined) members.push({ peer, kubo, gate })
  }
  await Promise.all(cluster.peers.map((peer) => peer.init()))
  const member = (i: number): Member<Kubo> => {
    const found = members[i]
    if (found === undefined) throw new RangeError(`no member ${i} among ${count}`)
    return found
  }

  /**
   * Adds files that are allocated to exactly `holders`, or to all peers if no holders are given. Resolves when the
   * files are pinned.
   */
  const addFiles = async (names: readonly string[], ...holders: readonly Member<Kubo>[]): Promise<string[]> => {
    const running = cluster.peers.filter((peer) => peer.running)
    const via = holders[0]?.peer ?? member(0).peer
    const ids = holders.map(({ peer }) => peer.id)
    const query = ids.length === 0 ? '' : `&replication=${ids.length}&user-allocations=${ids.join(',')}`
    return Promise.all(
      names.map(async (name) => {
        const cid = await addText(via, name, `${name} of ${cluster.folder}`, `${query}&name=${name}`)
        await pinnedEverywhere(via, cid, running)
        expect((await allocationsOf(via, cid)).sort()).toEqual(ids.toSorted())
        return cid
      }),
    )
  }

  /** Starts these peers and waits until each has allocation metrics from all of them. */
  const start = async (peers: readonly Peer[] = cluster.peers): Promise<void> => {
    await cluster.startFixed(peers)
    for (const peer of peers) await within(20_000, peers, () => expectMetrics(peer, peers))
  }
  return { cluster, member, addFiles, start }
}

export async function expectMetrics(asked: Peer, of: readonly Peer[]): Promise<void> {
  for (const name of ['freespace', 'tag:group']) {
    const metrics = await (await fetch(`${asked.restUrl}/monitor/metrics/${name}`)).text()
    for (const { id } of of) expect(metrics).toContain(id)
  }
}

export async function allocationsOf(peer: Peer, cid: string): Promise<string[]> {
  return JSON.parse(await (await fetch(`${peer.restUrl}/allocations/${cid}`)).text()).allocations ?? []
}

/** The peerset as this peer knows it. */
export async function membersOf(peer: Peer): Promise<string[]> {
  return JSON.parse(await (await fetch(`${peer.restUrl}/id`)).text()).cluster_peers
}
