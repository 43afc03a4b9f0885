import { account, cidsOf, ROOT } from '@cluster/account-service/harness'
import { type ClusterApi, ClusterError, PinType, pinOf } from '@cluster/interface'
import { cidOf, flat, once } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import { describe, expect, it, onTestFinished } from 'vitest'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { World, type WorldOptions } from '../support/world.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]
const [A, B, C] = [`/ipfs/${a}`, `/ipfs/${b}`, `/ipfs/${c}`]
const v0 = base58btc.baseEncode(CID.parse(a).multihash.bytes)

const refusal = (code: string) => expect.objectContaining({ code })

async function blocked({ gatewaySource }: Required<Pick<ClusterApi, 'gatewaySource'>>, paths = [A, B, C]) {
  const denylist = await gatewaySource.denylist()
  return paths.filter((path) => denylist.blocks(path))
}

async function worldOf(count: number, options: WorldOptions = {}): Promise<World> {
  const world = await World.start(count, { replicationFactorMin: 2, replicationFactorMax: 2 }, [], options)
  onTestFinished(() => world.stop())
  return world
}

describe('a blocked path', () => {
  it('blocks everything below it, in any version of the CID, until it is unblocked', async () => {
    const { cluster } = await virtualPeer()
    const denylist = await cluster.gatewaySource.denylist()
    expect(denylist.isEmpty).toBe(true)
    const takedown = await cluster.takedowns.block(`ipfs://${v0}/x/y/`, { reason: 'notice 7' })
    expect(takedown).toMatchObject({ path: `/ipfs/${v0}/x/y`, reason: 'notice 7' })
    expect(await cluster.takedowns.block(`/ipfs/${v0}/x/y/*`)).toEqual(takedown)
    expect(await cluster.takedowns.list()).toEqual([takedown])
    const paths = [`${A}/x/y`, `${A}/x/y/z`, A, `${A}/x`, `${A}/x/yz`, `${B}/x/y`, '/ipfs/nonsense']
    expect(paths.filter((path) => denylist.blocks(path))).toEqual(paths.slice(0, 2))
    expect(paths.filter((path) => denylist.blocksBelow(path))).toEqual(paths.slice(0, 4))
    expect(await cluster.takedowns.unblock(`${a}/x/y`)).toEqual(takedown)
    expect(denylist.isEmpty).toBe(true)
    await expect(cluster.takedowns.unblock(`${a}/x/y`)).rejects.toEqual(refusal('TAKEDOWN_NOT_FOUND'))
  })

  it('may be a site, and may be percent-encoded or not', async () => {
    const { cluster } = await virtualPeer()
    for (const path of ['/ipns/Blog.localhost', `${A}/a%20b`, `${A}/a b`, `${A}/100%`])
      await cluster.takedowns.block(path)
    await cluster.takedowns.unblock(`${A}/a b`)
    const paths = ['/ipns/blog.localhost/x', `${A}/a b`, `${A}/a%20b`, `${A}/100%`]
    expect(await blocked(cluster, [...paths, '/ipns/localhost'])).toEqual(paths)
  })

  it.each([
    ['http://blog.ipfs.example.org/a%20b', '/ipns/blog.ipfs.example.org/a b'],
    ['https://my--site-org.ipns.example.net/100%', '/ipns/my-site.org/100%'],
  ])('may be the URL %s', async (url, path) => {
    const { cluster } = await virtualPeer()
    expect(await cluster.takedowns.block(url)).toMatchObject({ path })
  })

  it.each(['', 'nonsense', '/ipns/a b', 'ftp://example.org/x', `${A}/x*`, `${A}/x/../y`])(
    'cannot be %j',
    async (path) => {
      const { cluster } = await virtualPeer()
      await expect(cluster.takedowns.block(path)).rejects.toEqual(refusal('BAD_REQUEST'))
    },
  )

  it.each([{}, { isLeaderless: true }])(
    'reaches all peers, needs neither peers nor IPFS, and raises no alarm: %j',
    async (options) => {
      const world = await worldOf(3, options)
      const { cluster, ipfs } = world.first
      world.crash(2)
      ipfs.away = true
      await cluster.takedowns.block(a)
      await world.clock.advance(5_000)
      expect(await blocked(world.peer(1).cluster)).toEqual([A])
      expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 0, unavailable: 0 })
    },
  )

  it('can be unblocked at once through a peer that lags', async () => {
    const world = await worldOf(2)
    world.lagging.set(world.peer(1).id, [])
    await world.first.cluster.takedowns.block(a)
    expect(await world.peer(1).cluster.takedowns.unblock(a)).not.toHaveProperty('stillBlocked')
    expect(await world.first.cluster.takedowns.list()).toEqual([])
  })
})

it.each([
  [false, 'STARTING'],
  [true, 'CATCHING_UP'],
])('a peer that has not caught up answers its gateway nothing (after a restart: %s)', async (isRestart, code) => {
  const { cluster, deps } = (await worldOf(1, { isRestart })).first
  const assertCaughtUp = () => {
    throw new ClusterError('CATCHING_UP', { applied: 1, target: 2 })
  }
  Object.assign(deps.consensus.readiness, { isCaughtUp: false, assertCaughtUp })
  const { denylist, resolveSite, open, openPublished } = cluster.gatewaySource
  for (const read of [denylist, () => resolveSite({ subdomain: 'blog' }), () => open(a), () => openPublished?.(a)])
    await expect(read()).rejects.toMatchObject({ code })
})

it('without a leader, a gateway waits for the writes that its peer has heard of', async () => {
  const world = await worldOf(2, { isLeaderless: true })
  const { id, cluster } = world.peer(1)
  expect(await blocked(cluster)).toEqual([])
  world.lagging.set(id, [])
  await world.first.cluster.takedowns.block(a)
  await expect(world.run(blocked(cluster))).rejects.toMatchObject({ code: 'NOT_SYNCED' })
  const waiting = blocked(cluster)
  world.sync(id)
  expect(await waiting).toEqual([A])
})

describe('an imported list', () => {
  it('is checked after the removal of a takedown, also on a peer without a gateway', async () => {
    const { takedowns } = (await virtualPeer()).cluster
    await takedowns.importList('abuse', once(A))
    await takedowns.block(a)
    expect(await takedowns.unblock(a)).toMatchObject({ stillBlocked: A })
  })

  it('replaces its former version, and cannot lift what an administrator has blocked', async () => {
    const { cluster } = await virtualPeer()
    await cluster.takedowns.block(a)
    await cluster.takedowns.importList('abuse', once(`!${A}\n${B}\n`))
    expect(await blocked(cluster)).toEqual([A, B])
    const imported = await cluster.takedowns.importList('abuse', once(C))
    await until(async () => expect(await blocked(cluster)).toEqual([A, C]))
    await cluster.takedowns.unblock(a)
    expect(imported).toMatchObject({ list: 'abuse', rules: 1 })
    expect([await cluster.takedowns.list(), await cidsOf(cluster)]).toEqual([
      [imported],
      [imported.list === undefined ? '' : imported.cid],
    ])
    expect(await cluster.takedowns.removeList('abuse')).toEqual(imported)
    expect(await blocked(cluster)).toEqual([])
    await expect(cluster.takedowns.removeList('abuse')).rejects.toEqual(refusal('TAKEDOWN_NOT_FOUND'))
  })

  it('may have several blocks, and the same text as another', async () => {
    const { cluster } = await virtualPeer()
    const text = `${A}\n${'# padding\n'.repeat(110_000)}${B}`
    for (const name of ['one', 'two']) await cluster.takedowns.importList(name, once(text))
    await cluster.takedowns.removeList('one')
    expect(await blocked(cluster)).toEqual([A, B])
  })

  it('stores nothing if it is invalid or endless', async () => {
    const { cluster, ipfs } = await virtualPeer()
    async function* endless() {
      for (const comments = Buffer.alloc(1 << 20, `${'#'.repeat(1_023)}\n`); ;) yield comments
    }
    await expect(cluster.takedowns.importList('abuse', endless())).rejects.toThrow('more than 134217728 bytes')
    await expect(cluster.takedowns.importList('abuse', once(`${A}\nwrong`))).rejects.toThrow('line 2')
    await expect(cluster.takedowns.importList('../a', once(A))).rejects.toThrow('name of a denylist')
    expect([ipfs.blocks.size, await cidsOf(cluster)]).toEqual([0, []])
  })

  it('is not under-replicated while a peer is down, and wins over one from a peer whose clock is ahead', async () => {
    const world = await World.start(3, {}, [3_600_000])
    onTestFinished(() => world.stop())
    const { cluster } = world.peer(1)
    await world.run(world.first.cluster.takedowns.importList('abuse', once(A)))
    await world.run(cluster.takedowns.importList('abuse', once(B)))
    world.crash(2)
    await world.clock.advance(5_000)
    expect(await world.run(blocked(cluster))).toEqual([B])
    expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 0 })
  })
})

describe('records', () => {
  async function filled() {
    const peer = await virtualPeer()
    const { cluster } = peer
    await cluster.takedowns.block(a)
    await cluster.takedowns.importList('abuse', once(B))
    await cluster.sites.set({ name: 'blog' })
    return { ...peer, cids: await cidsOf(cluster) }
  }

  it('are left alone by ordinary changes of pins', async () => {
    const empty = await backupOf((await virtualPeer()).cluster)
    const { cluster, cids } = await filled()
    const before = await flat(cluster.pins(PinType.all))
    for (const cid of cids) {
      const changes = [
        cluster.unpin(cid),
        cluster.pin(pinOf(cid)),
        cluster.pin(pinOf(c, { pinUpdate: cid })),
        cluster.replace(cid, pinOf(c)),
      ]
      await Promise.all(changes.map((change) => expect(change).rejects.toThrow(/`ipfs-cluster-ctl (sites|denylist)`/)))
    }
    const unpins = ReadableStream.from(cids.map((cid) => ({ type: 'unpin', cid }) as const))
    for (const results of [cluster.bulk(unpins), cluster.restore(once(empty), { removesOthers: true, maxRemovals: 0 })])
      expect((await flat(results)).map(({ change, what, error }) => `${change} ${what}${error}`).sort()).toEqual([
        'keep a site',
        'keep a takedown',
        'keep a takedown',
      ])
    expect((await flat(cluster.pins(PinType.all))).map(({ metadata }) => metadata)).toEqual(
      before.map(({ metadata }) => metadata),
    )
  })

  it('are not made by copying their metadata, or kept by the request of an account', async () => {
    const { cluster, cids } = await filled()
    const bob = await account(cluster, 'bob')
    for (const [i, cid] of cids.entries()) {
      const { metadata } = await cluster.pinGet(cid)
      await cluster.pin(pinOf(cidOf(`copy ${i}`), { metadata }))
      await bob.pin(pinOf(cid, { metadata }))
    }
    expect(await blocked(cluster)).toEqual([A, B])
    await cluster.takedowns.unblock(a)
    await cluster.takedowns.removeList('abuse')
    expect([await cluster.takedowns.list(), await blocked(cluster)]).toEqual([[], []])
  })

  it('stay as they are through a restore and an undo, and come back in a new cluster', async () => {
    const { cluster } = await filled()
    const [former, backup] = [await cluster.takedowns.list(), await backupOf(cluster)]
    await cluster.takedowns.block(a, { reason: 'changed' })
    await cluster.takedowns.removeList('abuse')
    const takedowns = await cluster.takedowns.list()
    for (const { operation } of await cluster.operations()) await flat(cluster.undo(operation))
    expect(await flat(cluster.restore(once(backup), ROOT))).toMatchObject([{ keepsLink: true }, { keepsLink: true }])
    expect(await cluster.takedowns.list()).toEqual(takedowns)
    const next = await virtualPeer()
    await flat(next.cluster.restore(once(backup), ROOT))
    expect(await next.cluster.takedowns.list()).toEqual(former)
  })
})
