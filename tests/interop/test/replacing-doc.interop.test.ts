import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expectGoodStart } from '@cluster/e2e/checks.ts'
import { Peer } from '@cluster/e2e/peer.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import type { GoMember } from '../src/go-member.ts'
import { CRDT_HEARTBEAT } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { GoService } from '../src/go-service.ts'
import { blocksUnder, runBlock } from '../src/guide.ts'
import { describeEachGo, equalPinsets, type GoKind, goLeader, MixedCluster } from '../src/mixed.ts'
import { pin } from '../src/rest.ts'

needsGo()

/** A removal reads the remaining replicas, and the fake Kubo has the blocks of such CIDs only. */
const CID = cidOf('replacing Go')

const portOf = (address: string): number => Number(/\/tcp\/(\d+)|:(\d+)$/.exec(address)?.slice(1).find(Boolean))

/** A TypeScript peer that uses a Go peer's configuration directory and ports. */
const replacementFor = (go: GoService): Peer =>
  new Peer({
    name: `${go.name}, replaced`,
    folder: go.folder,
    ports: { cluster: portOf(go.address), rest: portOf(go.restUrl), proxy: 0, pinsvc: 0, swarm: 0 },
    secret: '',
    ipfs: { kubo: '' },
    env: {},
  })

/** A Go peer, and the peer that replaces it. */
interface Machine {
  readonly go: GoMember
  readonly ours: Peer
}

async function raftMachine(cluster: MixedCluster, kind: GoKind): Promise<Machine> {
  if (kind === 'gopeer') {
    const ours = await cluster.addOurs()
    return { go: await cluster.addGo(kind, { successor: ours }), ours }
  }
  const go = await cluster.addGo(kind)
  if (!(go instanceof GoService)) throw new Error("expected Go's service")
  return { go, ours: replacementFor(go) }
}

async function crdtMachine(cluster: MixedCluster) {
  const ours = await cluster.addOurs({ 'cluster.pubsub.heartbeat_interval': CRDT_HEARTBEAT }, { consensus: 'crdt' })
  // gopeer keeps nothing on disk, but the new peer must find a datastore to know that it replaces a Go peer.
  await mkdir(join(ours.setup.folder, 'pebble'))
  await writeFile(join(ours.setup.folder, 'pebble/000001.log'), 'pins')
  return { go: await cluster.addCrdtGo({ successor: ours }), ours }
}

async function prepare({ go, ours }: Machine, mode: string): Promise<void> {
  const [save = '', check = ''] = blocksUnder('Before you start', 2)
  expect((await runBlock(ours, save, { local: go })).trim()).toBe(`"${mode}":`)
  expect(await readFile(join(ours.setup.folder, 'before.json'), 'utf8')).toContain(CID)
  await runBlock(ours, check)
}

describeEachGo('replacing-go.md with %s', (kind) => {
  it('replaces raft peers in place', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const add = () => raftMachine(cluster, kind)
    const machines = [await add(), await add(), await add()] as const
    const [first] = machines
    const peers = machines.map(({ ours }) => ours)
    await Promise.all(cluster.go.map((go) => go.found(cluster.go)))
    await cluster.within(10_000, () => goLeader(cluster.go))
    await pin(first.go, CID)
    await cluster.within(10_000, () => equalPinsets(cluster.go))
    await prepare(first, 'raft')

    const [remove = '', start = '', list = ''] = blocksUnder('A cluster in raft mode', 3)
    try {
      for (const [n, { go, ours }] of machines.entries()) {
        const member = machines[n + 1]?.go ?? first.ours
        await runBlock(ours, remove.replace('PEER_ID', go.id), { local: member })
        await go.exited()
        expect(await runBlock(ours, start.replace('MEMBER_ADDRESS', member.address))).toMatch(/^READY/)
        expect(await runBlock(ours, list)).toContain('Sees 2 other peers')
      }
      await expectGoodStart(peers)
      expect([...(await equalPinsets(peers)).keys()]).toEqual([CID])
    } finally {
      await Promise.all(peers.map((peer) => peer.kill()))
    }
  })
})

it('replacing-go.md replaces crdt peers in place, and its check finds a pin that only one peer has', async () => {
  await using cluster = await MixedCluster.create({ hasIpfs: true })
  const [a, b] = [await crdtMachine(cluster), await crdtMachine(cluster)]
  for (const { go, ours } of [a, b]) {
    await go.startCrdt(cluster.go)
    await ours.writePeerstore(cluster.ours)
  }
  await pin(a.go, CID)
  await prepare(a, 'crdt')

  const [compare = '', start = ''] = blocksUnder('A cluster in crdt mode', 2)
  expect(await runBlock(a.ours, compare, { local: a.go, remote: b.go })).toBe(`${CID}\n`)
  await a.go.connect(b.go)
  for (const { go, ours } of [a, b]) {
    const remote = go === a.go ? b.go : a.ours
    await cluster.within(30_000, async () => expect(await runBlock(ours, compare, { local: go, remote })).toBe(''))
    await go.kill()
    expect(await runBlock(ours, start)).toMatch(/^READY/)
  }
  expect([...(await equalPinsets(cluster.ours)).keys()]).toEqual([CID])
})
