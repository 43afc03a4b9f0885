import type { Peer } from '@cluster/e2e/peer.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { untilAllocatable } from '@cluster/e2e/uploads.ts'
import { expect, it } from 'vitest'
import type { GoMember } from '../src/go-member.ts'
import { needsGo } from '../src/go-program.ts'
import { GoService } from '../src/go-service.ts'
import { describeEachGo, equalPinsets, MixedCluster } from '../src/mixed.ts'
import { call, pin, pinset, type RestPeer, unpin } from '../src/rest.ts'

needsGo()

/** Our peer allocates no pin to a peer that reports no IPFS, if it has another choice. */
const ALLOCATABLE = { claimsIpfs: true }

/**
 * The pins used in this test, which together cover every stored option. A pin with options comes before a pin without
 * options, to reveal any field that leaks from one pin into the next.
 */
const cases = (id: string) => ({
  full: {
    name: 'with everything ✓',
    'expire-at': '2041-02-03T04:05:06Z',
    'meta-owner': 'alice',
    'meta-team': 'blue',
    origins: '/ip4/10.1.2.3/tcp/4001/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M',
  },
  plain: {},
  direct: { mode: 'direct', name: 'direct' },
  allocated: { 'user-allocations': id, 'replication-min': '1', 'replication-max': '1' },
  other: { name: 'other', 'meta-team': 'red' },
})

/**
 * Creates all test pins through the peer `from`. Expects every field to match on the `exact` peers, and no unexpected
 * pins on any peer.
 */
async function expectAllFields(
  cluster: MixedCluster,
  { from, go, all, exact }: { from: RestPeer; go: GoMember; all: readonly RestPeer[]; exact: readonly RestPeer[] },
): Promise<void> {
  const { direct, ...recursive } = cases(go.id)
  // The real Go service's REST API makes every pin recursive.
  const canDirect = !(from instanceof GoService)
  const wanted = canDirect ? { ...recursive, direct } : recursive
  // A fresh peer's allocator may not have metrics from the others yet.
  for (const [text, options] of Object.entries(wanted))
    await cluster.within(20_000, () => pin(from, cidOf(text), options))
  const cids = Object.keys(wanted).map(cidOf).sort()
  for (const peer of all)
    await cluster.within(5_000, async () => expect([...(await pinset(peer)).keys()].sort()).toEqual(cids))
  const pins = await equalPinsets(exact)
  expect(pins.get(cidOf('full'))).toMatchObject({
    name: wanted.full.name,
    mode: 'recursive',
    depth: -1,
    metadata: { owner: 'alice', team: 'blue' },
    origins: [wanted.full.origins],
    expires: Date.parse(wanted.full['expire-at']) / 1000,
  })
  const none = { name: '', metadata: {}, origins: [], expires: 0 }
  expect(pins.get(cidOf('plain'))).toMatchObject({ ...none, mode: 'recursive', depth: -1, allocations: [] })
  if (canDirect) expect(pins.get(cidOf('direct'))).toMatchObject({ ...none, name: 'direct', mode: 'direct', depth: 0 })
  expect(pins.get(cidOf('allocated'))).toMatchObject({ ...none, allocations: [go.id], replication: [1, 1] })
  expect(pins.get(cidOf('other'))).toMatchObject({ ...none, name: 'other', metadata: { team: 'red' } })
  for (const cid of pins.keys()) await unpin(from, cid)
  await cluster.within(5_000, async () => expect((await equalPinsets(all)).size).toBe(0))
  expect(await go.rejected()).toBe(0)
}

/** Sets the cluster's replication, which the Go peer stores, but does not follow. */
async function expectOwnReplication(cluster: MixedCluster, ours: Peer, go: GoMember): Promise<void> {
  const { code, stdout, stderr } = await ours.ctl('replication', 'set', '1')
  expect([code, `${stdout}${stderr}`]).toEqual([
    0,
    expect.stringContaining(`keep the default in their own service.json: ${go.name}\n`),
  ])
  expect(await ours.ctlOk('replication')).toContain(`${go.name} | ? | always from its service.json`)
  for (const peer of [ours, go]) await cluster.within(20_000, () => pin(peer, cidOf(peer.name)))
  await cluster.within(5_000, async () => {
    const pins = await pinset(go)
    expect([...pins.values()].map(({ name }) => name)).toContain('default replication 1')
    expect([ours, go].map(({ name }) => pins.get(cidOf(name))?.replication)).toEqual([
      [1, 1],
      [-1, -1],
    ])
  })
  expect(await go.rejected()).toBe(0)
}

describeEachGo('%s', (kind) => {
  it('receives all pin fields from our leader, and sends all of them to it', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const [ours] = await cluster.bootstrapOurs(1)
    if (!ours) throw new Error('one peer')
    const go = await cluster.addGo(kind, ALLOCATABLE)
    await go.join(ours.address)
    const all = [go, ours]
    await untilAllocatable([ours], 2)
    for (const from of all) await expectAllFields(cluster, { from, go, all, exact: all })
    await expectOwnReplication(cluster, ours, go)
  })

  it('as the leader, replicates all pin fields to our peer', async () => {
    await using cluster = await MixedCluster.create()
    const [go] = await cluster.bootstrapGo(kind, 1)
    if (!go) throw new Error('one peer')
    const ours = await cluster.joinOurs(go)
    const all = [go, ours]
    // Don't expect exact fields on the real Go service: it leaks fields of the previous pin into the next pin that it
    // stores (docs/reference/compatibility.md).
    const exact = kind === 'gopeer' ? all : [ours]
    for (const from of all) await expectAllFields(cluster, { from, go, all, exact })
  })

  it('as the leader, gives a permanent pin from our peer no expiry of an earlier pin', async () => {
    await using cluster = await MixedCluster.create()
    const [go] = await cluster.bootstrapGo(kind, 1)
    if (!go) throw new Error('one peer')
    const ours = await cluster.joinOurs(go)
    await cluster.within(20_000, () => pin(ours, cidOf('expiring'), { 'expire-at': '2041-02-03T04:05:06Z' }))
    await pin(ours, cidOf('permanent'))
    for (const peer of [go, ours])
      await cluster.within(5_000, async () => expect((await pinset(peer)).get(cidOf('permanent'))?.expires).toBe(0))
  })

  it('exchanges pin statuses with our peer in both directions', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const [go] = await cluster.bootstrapGo(kind, 1, ALLOCATABLE)
    if (!go) throw new Error('one peer')
    const ours = await cluster.joinOurs(go)
    // A Go peer's first metrics can take 15 s, and until then another peer takes its place.
    await untilAllocatable([ours], 2)
    const cid = cidOf('known')
    const options = { 'user-allocations': go.id, 'replication-min': '1', 'replication-max': '1' }
    await cluster.within(20_000, () => pin(ours, cid, options))
    for (const asked of [go, ours])
      await cluster.within(5_000, async () => {
        const { peer_map: peers }: Status = JSON.parse(await call(asked, 'GET', `/pins/${cid}`))
        expect(peers[go.id]).toMatchObject({ status: 'pinned', peername: go.name, error: '' })
        expect(peers[ours.id]).toMatchObject({ status: 'remote', peername: ours.name, error: '' })
      })
    const all: Status = JSON.parse(await call(ours, 'GET', '/pins'))
    expect(all.peer_map[go.id]).toMatchObject({ status: 'pinned' })
    await expectOwnReplication(cluster, ours, go)
  })

  it("as the leader, gives our peer stale reads with an age but no consistent reads, and explanations with Go's status", async () => {
    await using cluster = await MixedCluster.create()
    const [go] = await cluster.bootstrapGo(kind, 1)
    if (!go) throw new Error('one peer')
    const ours = await cluster.joinOurs(go)
    const cid = cidOf('read')
    await cluster.within(20_000, () => pin(ours, cid, {}))
    await expect(call(ours, 'GET', `/allocations/${cid}?consistent=true`)).rejects.toThrow('consistent reads')
    await cluster.within(5_000, async () => {
      const { peers }: Explained = JSON.parse(await call(ours, 'GET', `/pins/${cid}/explain`))
      const told = new Map(peers.map(({ peer, ...rest }) => [peer, rest]))
      expect(told.get(go.id)).toMatchObject({ status: 'pinned', tracker: null, cause: '' })
      expect(told.get(ours.id)?.tracker).toMatchObject({ cid })
    })
  })
})

interface Status {
  peer_map: Record<string, { status: string; peername: string; error: string }>
}

interface Explained {
  peers: { peer: string; status: string; tracker: object | null; cause: string }[]
}
