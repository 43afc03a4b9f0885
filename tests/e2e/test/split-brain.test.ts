import { cp, readFile, rm } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { expectGoodStart } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin } from '../src/pins.ts'

const DOC = new URL('../../../docs/operations/split-brain.md', import.meta.url)

interface Named {
  cid: string
  name: string
  metadata: { side: string }
}

async function pinSome(peer: Peer, side: string): Promise<Named[]> {
  const pins = Array.from({ length: 10 }, (_, n) => ({
    cid: cidOf(`${side} ${n}`),
    name: `${side} ${n}`,
    metadata: { side },
  }))
  for (const { cid, name } of pins) await pin(peer, cid, `?name=${encodeURIComponent(name)}&meta-side=${side}`)
  return pins
}

async function expectNamed(peer: Peer, pins: readonly Named[]): Promise<void> {
  const held = new Map<string, Named>()
  const answer = await fetch(`${peer.restUrl}/allocations?consistent=true`)
  for (const line of (await answer.text()).trimEnd().split('\n')) {
    const { cid, name, metadata }: Named = JSON.parse(line)
    held.set(cid, { cid, name, metadata })
  }
  expect(
    pins.map(({ cid }) => held.get(cid)),
    `pins of ${peer.name}`,
  ).toEqual(pins)
}

/**
 * Runs the two command blocks of split-brain.md: the first block on every abandoned peer, then the second block on
 * every abandoned peer.
 */
async function followRunbook(abandoned: readonly Peer[], kept: Peer): Promise<void> {
  const blocks = [...(await readFile(DOC, 'utf8')).matchAll(/```console\n([\s\S]*?)```/g)].map((match) =>
    [...(match[1] ?? '').matchAll(/^ *\$ (.*)$/gm)].map((line) => line[1] ?? ''),
  )
  expect(blocks.map((lines) => lines.length)).toEqual([3, 2])
  for (const lines of blocks) for (const peer of abandoned) for (const line of lines) await runLine(line, peer, kept)
}

/** The step of split-brain.md for a peer that has stopped as a second cluster. */
const keepSideOf = ({ setup }: Peer) => rm(`${setup.folder}/raft/origin.json`)

async function runLine(line: string, peer: Peer, kept: Peer): Promise<void> {
  const [program, ...words] = line.replace('pins.json', `${peer.setup.folder}/pins.json`).split(' ')
  if (program === 'ipfs-cluster-ctl') {
    await peer.ctlOk(...words)
  } else if (words[0] === 'daemon') {
    peer.start({ args: ['--bootstrap', kept.address] })
    await peer.ready()
  } else {
    const { code, stderr } = await peer.service(words, {}, 'y\n')
    expect({ line, code, stderr }).toMatchObject({ code: 0 })
  }
}

/**
 * Bootstraps a cluster on one peer, then lets two more peers join. Before they join, the initial peer is stopped and
 * the `alone` callback runs. The callback can therefore access the initial peer's directory.
 */
async function bootstrapped(cluster: TestCluster, alone: (initial: Peer) => Promise<void> = async () => {}) {
  const [initial, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!initial || !b || !c) throw new Error('three peers')
  initial.start()
  await initial.ready()
  const early = await pinSome(initial, 'early')
  await initial.stop()
  await alone(initial)
  initial.start()
  await initial.ready()
  for (const peer of [b, c]) {
    peer.start({ args: ['--bootstrap', initial.address] })
    await peer.ready()
  }
  return { initial, b, c, pins: [...early, ...(await pinSome(b, 'together'))] }
}

/**
 * Causes a split brain by restoring the initial peer from a backup that was taken while it was the only member. Both
 * the restored peer and the other peers have added pins since that backup.
 */
async function restoreOldCopy(cluster: TestCluster, logSettings: Record<string, unknown> = {}) {
  const copy = `${cluster.folder}/copy`
  const { initial, b, c, pins } = await bootstrapped(cluster, async ({ setup }) => {
    for (const peer of cluster.peers) await peer.configure(logSettings)
    await cp(setup.folder, copy, { recursive: true })
  })
  await Promise.all([initial, b, c].map((peer) => peer.stop()))
  await rm(initial.setup.folder, { recursive: true })
  await cp(copy, initial.setup.folder, { recursive: true })
  initial.start()
  await initial.ready()
  pins.push(...(await pinSome(initial, 'alone')))

  b.start()
  c.start()
  expect(await initial.exited()).toBe(7)
  expect(initial.log).toMatch(/split brain: .* Fix: .*split-brain\.md/)
  await Promise.all([b.ready(), c.ready()])
  return { initial, b, c, pins }
}

it("an initial peer restored from an old copy stops, and its pins can be merged into the others'", async () => {
  await using cluster = await TestCluster.create()
  const { initial, b, c, pins } = await restoreOldCopy(cluster)
  await followRunbook([initial], b)
  await expectGoodStart([initial, b, c])
  for (const peer of [initial, b, c]) await expectNamed(peer, pins)
})

it('it also stops when the others would send a snapshot, and their pins can be merged into its own', async () => {
  await using cluster = await TestCluster.create()
  // Each stop writes a snapshot, which truncates the whole log.
  const { initial, b, c, pins } = await restoreOldCopy(cluster, { 'consensus.raft.trailing_logs': 1 })
  await Promise.all([b.stop(), c.stop()])
  await keepSideOf(initial)
  initial.start()
  await initial.ready()
  await followRunbook([b, c], initial)
  await expectGoodStart([initial, b, c])
  for (const peer of [initial, b, c]) await expectNamed(peer, pins)
})

it('a peer that a recovery assumed lost keeps its pins, even if its unit file has --bootstrap', async () => {
  await using cluster = await TestCluster.create()
  const { initial, b, c, pins } = await bootstrapped(cluster)
  await initial.stop()
  pins.push(...(await pinSome(b, 'left out')))
  await Promise.all([b.stop(), c.stop()])
  expect((await initial.service(['state', 'recover', '--force', '--readmit', `${b.id},${c.id}`])).code).toBe(0)
  initial.start()
  await initial.ready()
  b.start({ args: ['--bootstrap', initial.address] })
  expect(await b.exited()).not.toBe(0)
  expect(b.log).toMatch(/its cluster was recovered and expects this peer to have no log.*split-brain\.md/)
  await followRunbook([b, c], initial)
  for (const peer of [initial, b, c]) await expectNamed(peer, pins)
})

it('a member started with --bootstrap keeps its pins when the initial peer was restored from an old copy', async () => {
  await using cluster = await TestCluster.create()
  const [initial, b] = await cluster.addPeers(2, NO_IPFS)
  if (!initial || !b) throw new Error('two peers')
  const copy = `${cluster.folder}/copy`
  initial.start()
  await initial.ready()
  await initial.stop()
  await cp(initial.setup.folder, copy, { recursive: true })
  initial.start()
  await initial.ready()
  const args = ['--bootstrap', initial.address]
  b.start({ args })
  await b.ready()
  const pins = await pinSome(b, 'together')
  await Promise.all([initial, b].map((peer) => peer.stop()))

  await rm(initial.setup.folder, { recursive: true })
  await cp(copy, initial.setup.folder, { recursive: true })
  initial.start()
  await initial.ready()
  // Write more entries than were lost, so that the restored peer has the longer log.
  pins.push(...(await pinSome(initial, 'alone')), ...(await pinSome(initial, 'still alone')))
  b.start({ args })
  expect(await initial.exited()).toBe(7)
  expect(initial.log).toMatch(/split brain: .* Fix: .*split-brain\.md/)

  await b.stop()
  await keepSideOf(initial)
  initial.start()
  await initial.ready()
  await followRunbook([b], initial)
  await expectGoodStart([initial, b])
  for (const peer of [initial, b]) await expectNamed(peer, pins)
})
