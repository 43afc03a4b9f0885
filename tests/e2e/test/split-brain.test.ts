import { cp, readFile, rm } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin } from '../src/pins.ts'

const NO_IPFS = { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } } as const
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

/** Runs the commands of the page, in their order: the first block on each peer that is given up, then the second. */
async function doAsThePageSays(given: readonly Peer[], kept: Peer): Promise<void> {
  const blocks = [...(await readFile(DOC, 'utf8')).matchAll(/```console\n([\s\S]*?)```/g)].map((match) =>
    [...(match[1] ?? '').matchAll(/^ *\$ (.*)$/gm)].map((line) => line[1] ?? ''),
  )
  expect(blocks.map((lines) => lines.length)).toEqual([3, 2])
  for (const lines of blocks) for (const peer of given) for (const line of lines) await runLine(line, peer, kept)
}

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

/** A peer that founds a cluster, and two that join it. Between the two, `alone` may look at the folder of the founder. */
async function founded(cluster: TestCluster, alone: (founder: Peer) => Promise<void> = async () => {}) {
  const [founder, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!founder || !b || !c) throw new Error('three peers')
  founder.start()
  await founder.ready()
  const early = await pinSome(founder, 'early')
  await founder.stop()
  await alone(founder)
  founder.start()
  await founder.ready()
  for (const peer of [b, c]) {
    peer.start({ args: ['--bootstrap', founder.address] })
    await peer.ready()
  }
  return { founder, b, c, pins: [...early, ...(await pinSome(b, 'together'))] }
}

/** The founder is back at a copy of its folder from when it was alone, and both sides have pins since. */
async function copyPutBack(cluster: TestCluster, logSettings: Record<string, unknown> = {}) {
  const copy = `${cluster.folder}/copy`
  const { founder, b, c, pins } = await founded(cluster, async ({ setup }) => {
    for (const peer of cluster.peers) await peer.configure(logSettings)
    await cp(setup.folder, copy, { recursive: true })
  })
  await Promise.all([founder, b, c].map((peer) => peer.stop()))
  await rm(founder.setup.folder, { recursive: true })
  await cp(copy, founder.setup.folder, { recursive: true })
  founder.start()
  await founder.ready()
  pins.push(...(await pinSome(founder, 'alone')))

  b.start()
  c.start()
  expect(await founder.exited()).toBe(7)
  expect(founder.log).toMatch(/have different pins since log entry \d+.* Fix: .*split-brain\.md/)
  await Promise.all([b.ready(), c.ready()])
  return { founder, b, c, pins }
}

it('a founder that is back at an old copy stops, and brings its pins over to the others', async () => {
  await using cluster = await TestCluster.create()
  const { founder, b, c, pins } = await copyPutBack(cluster)
  await doAsThePageSays([founder], b)
  await expectGoodStart([founder, b, c])
  for (const peer of [founder, b, c]) await expectNamed(peer, pins)
})

it('so it does when the others would send a snapshot, and they can bring theirs over to it', async () => {
  await using cluster = await TestCluster.create()
  // Each stop writes a snapshot, which leaves nothing of the log.
  const { founder, b, c, pins } = await copyPutBack(cluster, { 'consensus.raft.trailing_logs': 1 })
  await Promise.all([b.stop(), c.stop()])
  founder.start()
  await founder.ready()
  await doAsThePageSays([b, c], founder)
  await expectGoodStart([founder, b, c])
  for (const peer of [founder, b, c]) await expectNamed(peer, pins)
})

it('peers that were left out of a recovery bring their pins over', async () => {
  await using cluster = await TestCluster.create()
  const { founder, b, c, pins } = await founded(cluster)
  await founder.stop()
  pins.push(...(await pinSome(b, 'left out')))
  expect((await founder.service(['state', 'recover', '--force'])).code).toBe(0)
  founder.start()
  await founder.ready()
  pins.push(...(await pinSome(founder, 'recovered')))
  await expectGoodStart([founder])
  await Promise.all([b.stop(), c.stop()])
  await doAsThePageSays([b, c], founder)
  await expectGoodStart([founder, b, c])
  for (const peer of [founder, b, c]) await expectNamed(peer, pins)
})

it('a peer that a recovery took for lost does not put its pins away when its unit file says --bootstrap', async () => {
  await using cluster = await TestCluster.create()
  const { founder, b, c, pins } = await founded(cluster)
  await founder.stop()
  pins.push(...(await pinSome(b, 'left out')))
  await Promise.all([b.stop(), c.stop()])
  expect((await founder.service(['state', 'recover', '--force', '--readmit', `${b.id},${c.id}`])).code).toBe(0)
  founder.start()
  await founder.ready()
  b.start({ args: ['--bootstrap', founder.address] })
  expect(await b.exited()).not.toBe(0)
  expect(b.log).toMatch(/its cluster was recovered, and expects this peer without its log.*split-brain\.md/)
  await doAsThePageSays([b, c], founder)
  for (const peer of [founder, b, c]) await expectNamed(peer, pins)
})

it('a member does not put its pins away for a founder that is back at an old copy, though it starts with --bootstrap', async () => {
  await using cluster = await TestCluster.create()
  const [founder, b] = await cluster.addPeers(2, NO_IPFS)
  if (!founder || !b) throw new Error('two peers')
  const copy = `${cluster.folder}/copy`
  founder.start()
  await founder.ready()
  await founder.stop()
  await cp(founder.setup.folder, copy, { recursive: true })
  founder.start()
  await founder.ready()
  const args = ['--bootstrap', founder.address]
  b.start({ args })
  await b.ready()
  const pins = await pinSome(b, 'together')
  await Promise.all([founder, b].map((peer) => peer.stop()))

  await rm(founder.setup.folder, { recursive: true })
  await cp(copy, founder.setup.folder, { recursive: true })
  founder.start()
  await founder.ready()
  // More than the lost ones, so that its log is the longer one.
  pins.push(...(await pinSome(founder, 'alone')), ...(await pinSome(founder, 'still alone')))
  b.start({ args })
  await b.exited()
  expect(b.log).toMatch(/have different pins since log entry \d+.* Fix: .*split-brain\.md/)

  await doAsThePageSays([b], founder)
  await expectGoodStart([founder, b])
  for (const peer of [founder, b]) await expectNamed(peer, pins)
})
