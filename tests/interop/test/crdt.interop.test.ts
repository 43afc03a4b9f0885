import type { Peer } from '@cluster/e2e/peer.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import type { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { equalPinsets, MixedCluster } from '../src/mixed.ts'
import { pin, pinset, type RestPeer, unpin } from '../src/rest.ts'

needsGo()

const SLOW_MS = 30_000

/** Starts a Go peer and one of ours that trust each other, and waits until ours has Go's first pin, `first`. */
async function pair(cluster: MixedCluster): Promise<{ go: GoPeer; ours: Peer }> {
  const go = await cluster.addCrdtGo()
  const ours = await cluster.addCrdtOurs([go])
  await go.startCrdt([ours])
  await write(go, { first: 'go' })
  ours.start()
  await ours.ready()
  await agree(cluster, [go, ours], { first: 'go' })
  return { go, ours }
}

/** Pins the CID of each key with the value as its name, one DAG node each. `undefined` unpins. */
async function write(peer: RestPeer, names: Record<string, string | undefined>): Promise<void> {
  for (const [key, name] of Object.entries(names))
    await (name === undefined ? unpin(peer, cidOf(key)) : pin(peer, cidOf(key), { name }))
}

/** Waits until all peers have the same records, and exactly these pins. */
function agree(cluster: MixedCluster, peers: readonly RestPeer[], names: Record<string, string>) {
  return cluster.within(SLOW_MS, async () => {
    const pins = await equalPinsets(peers)
    const expected = Object.entries(names).map(([key, name]) => [cidOf(key), name] as const)
    expect(new Map([...pins].map(([cid, { name }]) => [cid, name]))).toEqual(new Map(expected))
    return pins
  })
}

it('go-ds-crdt and our peer apply the pins, updates and unpins of each other', async () => {
  await using cluster = await MixedCluster.create({ hasIpfs: true })
  const { go, ours } = await pair(cluster)
  const origin = `/ip4/127.0.0.1/tcp/1/p2p/${go.id}`
  const options = { mode: 'direct', 'meta-ключ': 'värde', 'expire-at': '2096-10-02T07:06:40Z', origins: origin }
  for (const peer of [go, ours]) await pin(peer, cidOf(peer.name), { name: peer.name, ...options })
  const pins = await agree(cluster, [go, ours], { first: 'go', go0: 'go0', ours0: 'ours0' })
  for (const { name } of [go, ours])
    expect(pins.get(cidOf(name))).toMatchObject({
      depth: 0,
      metadata: { ключ: 'värde' },
      expires: 4e9,
      origins: [origin],
    })

  await write(go, { ours0: 'updated by go' })
  await write(ours, { go0: 'updated by ours' })
  await agree(cluster, [go, ours], { first: 'go', go0: 'updated by ours', ours0: 'updated by go' })

  // Each of these keys now has an element of either peer, and needs a tombstone for both.
  await write(go, { go0: undefined })
  await write(ours, { ours0: undefined })
  await agree(cluster, [go, ours], { first: 'go' })
})

it('both resolve the conflicts of a partition alike', async () => {
  await using cluster = await MixedCluster.create({ hasIpfs: true })
  const { go, ours } = await pair(cluster)
  const shared = { keptByGo: 'old', keptByOurs: 'old', gone: 'old' }
  await write(ours, shared)
  await agree(cluster, [go, ours], { first: 'go', ...shared })

  await go.cut(ours)
  // The nth write of either side has the same priority. At equal priority, the greater record wins.
  await write(go, { tieGo: 'z', tieOurs: 'a', higherOurs: 'z', higherGo: 'a', keptByGo: 'go', keptByOurs: undefined })
  await write(ours, {
    tieGo: 'a',
    tieOurs: 'z',
    higherGo: 'z',
    higherOurs: 'a',
    keptByOurs: 'ours',
    keptByGo: undefined,
  })
  for (const peer of [go, ours]) await write(peer, { gone: undefined, withdrawn: peer.name })
  await write(go, { withdrawn: 'winner' })
  await write(go, { withdrawn: undefined })
  expect((await pinset(go)).has(cidOf('keptByOurs'))).toBe(false)
  expect((await pinset(ours)).has(cidOf('keptByGo'))).toBe(false)

  await go.connect(ours)
  const ties = { tieGo: 'z', tieOurs: 'z' }
  const survivors = { keptByGo: 'go', keptByOurs: 'ours', withdrawn: 'ours0' }
  await agree(cluster, [go, ours], { first: 'go', ...ties, higherGo: 'a', higherOurs: 'a', ...survivors })
})

it('a late Go peer fetches our history in parallel, over the skip links', async () => {
  const NODES = 512
  await using cluster = await MixedCluster.create({ hasIpfs: true })
  const ours = await cluster.addCrdtOurs([])
  ours.start()
  await ours.ready()
  const names = Object.fromEntries(Array.from({ length: NODES - 1 }, (_, n) => [`pin ${n}`, `name ${n}`]))
  await write(ours, names)
  await write(ours, { 'pin 0': undefined })
  delete names['pin 0']

  const go = await cluster.addCrdtGo()
  await go.startCrdt([ours])
  await go.connect(ours)
  await agree(cluster, [go, ours], names)
  await cluster.within(SLOW_MS, async () => expect(await go.crdt()).toMatchObject({ height: NODES, dirty: false }))
  // A plain chain takes one round trip for each node.
  expect((await go.crdt()).roundTrips).toBeLessThan(NODES / 8)
})

it('our peer ignores an untrusted author, but accepts the heads of a trusted one that it forwards', async () => {
  await using cluster = await MixedCluster.create({ hasIpfs: true })
  const { go, ours } = await pair(cluster)
  const stranger = await cluster.addCrdtGo()
  await stranger.startCrdt([go])
  await go.cut(ours)
  for (const peer of [go, ours]) await stranger.connect(peer)
  await write(go, { before: 'go' })
  await agree(cluster, [go, ours, stranger], { first: 'go', before: 'go' })

  await write(stranger, { intruding: 'stranger', first: undefined })
  // This write reaches our peer on the stream that has carried those of the stranger.
  await write(go, { after: 'go' })
  await agree(cluster, [go, ours], { first: 'go', before: 'go', after: 'go' })
})

it("our moves undo neither Go's unpin nor its update, in either pinset", async () => {
  await using cluster = await MixedCluster.create({ hasIpfs: true })
  const go = await cluster.addCrdtGo()
  const [drained, other] = [await cluster.addCrdtOurs([go]), await cluster.addCrdtOurs([go])]
  const ours = [drained, other]
  await go.startCrdt(ours)
  await write(go, { first: 'go' })
  for (const peer of ours) {
    await peer.configure({ 'consensus.crdt.trusted_peers': ['*'] })
    peer.start({ args: peer === other ? ['--bootstrap', drained.address] : [] })
    await peer.ready()
  }
  const old = { removed: 'old', updated: 'old', moved: 'old' }
  for (const key of Object.keys(old))
    await pin(drained, cidOf(key), { name: 'old', replication: '1', 'user-allocations': drained.id })
  await agree(cluster, [go, ...ours], { first: 'go', ...old })

  for (const peer of ours) await go.cut(peer)
  await write(go, { updated: 'new', removed: undefined })
  await drained.ctlOk('peers', 'drain', drained.id)
  for (const peer of ours) await go.connect(peer)
  const pins = await agree(cluster, [go, ...ours], { first: 'go', updated: 'new', moved: 'old' })
  expect(pins.get(cidOf('moved'))?.allocations).toEqual([other.id])
})
