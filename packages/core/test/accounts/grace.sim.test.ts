import { account, ROOT } from '@cluster/account-service/harness'
import { type AccountView, type BulkChange, IpfsPinStatus, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf, each } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { Peers } from '../history/peers.ts'

const cid = cidOf('content')
const GRACE_MS = 120_000
const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }
const { direct, recursive } = IpfsPinStatus

async function start() {
  const peers = await Peers.start(3, { gracePeriodMs: GRACE_MS })
  const { cluster } = peers.at(0)
  // Like Kubo, report only a pin of the mode that was asked for.
  for (const { ipfs } of peers.disks)
    vi.spyOn(ipfs, 'pinLsCid').mockImplementation(async (pin) => {
      const wanted = pin.maxDepth === 0 ? direct : recursive
      return ipfs.pinned.get(pin.cid) === wanted ? wanted : IpfsPinStatus.unpinned
    })
  const settle = async <T>(change: Promise<T>): Promise<T> => {
    const result = await peers.run(change)
    await peers.pass(5_000)
    return result
  }
  const bob = await peers.run(account(cluster, 'bob'))
  const inIpfs = () => peers.disks.flatMap(({ ipfs }) => ipfs.pinned.get(cid) ?? [])
  return { peers, cluster, bob, settle, inIpfs }
}
type Site = Awaited<ReturnType<typeof start>>

/** Each pins the CID on all peers, and returns a function that removes it with a grace period. */
const REMOVALS: Record<string, (site: Site) => Promise<() => Promise<unknown>>> = {
  async "an administrator's pin"({ cluster, settle }) {
    await settle(cluster.pin(pinOf(cid)))
    return () => settle(Array.fromAsync(cluster.bulk(each<BulkChange>([{ type: 'unpin', cid }]))))
  },
  async 'an account'({ cluster, settle }) {
    const carol = await settle(account(cluster, 'carol'))
    await settle(carol.pin(pinOf(cid)))
    return () => settle(cluster.accounts.remove('carol', { ...ROOT, isForced: true }))
  },
}

const REQUESTS: readonly (readonly [string, Parameters<typeof pinOf>[1], readonly IpfsPinStatus[]])[] = [
  ['recursive', {}, [recursive, recursive, recursive]],
  ['direct', { mode: 'direct' }, [direct, direct, direct]],
  ['direct, single-replica', { mode: 'direct', ...ONE }, [direct]],
]

const statusOf = async ({ peers }: Site, view: AccountView) =>
  (await peers.run(view.requests.list({}))).requests.map(({ status }) => status)

describe.each(Object.entries(REMOVALS))('the grace period of %s', (_what, prepare) => {
  describe.each(REQUESTS)("with another account's %s request", (_kind, options, left) => {
    it.each(['before', 'after'])('made %s the removal keeps all content until it ends', async (when) => {
      const site = await start()
      const { peers, cluster, bob, settle, inIpfs } = site
      const remove = await prepare(site)
      if (when === 'after') await remove()
      await settle(bob.pin(pinOf(cid, options)))
      if (when === 'before') await remove()
      await peers.pass(60_000)
      expect([inIpfs(), await statusOf(site, bob)]).toEqual([[recursive, recursive, recursive], ['pinned']])
      const { peerMap } = await peers.run(cluster.status(cid))
      expect([...peerMap.values()].filter(({ status }) => status === TrackerStatus.pinned)).toHaveLength(left.length)
      await peers.pass(GRACE_MS)
      expect(inIpfs()).toEqual(left)
    })
  })

  it('outlasts that request', async () => {
    const site = await start()
    const { peers, bob, settle, inIpfs } = site
    await (await prepare(site))()
    await settle(bob.pin(pinOf(cid)))
    await settle(bob.unpin(cid))
    expect(inIpfs()).toEqual([recursive, recursive, recursive])
    await peers.pass(GRACE_MS + 60_000)
    expect(inIpfs()).toEqual([])
  })

  it.each([false, true])(
    'holds on a peer that gets that request with a snapshot (then removed: %s)',
    async (isRemoved) => {
      const site = await start()
      const { peers, cluster, bob, settle } = site
      const remove = await prepare(site)
      await peers.stop(2)
      await remove()
      await settle(bob.pin(pinOf(cid, { mode: 'direct' })))
      if (isRemoved) await settle(cluster.accounts.remove('bob', { isForced: true }))
      await peers.pass(30_000)
      peers.blocked.add('Cluster.History')
      await peers.resume(2)
      const dave = await settle(account(cluster, 'dave'))
      await settle(dave.pin(pinOf(cid, { mode: 'direct' })))
      peers.blocked.clear()
      await peers.pass(5_000)
      await settle(dave.pin(pinOf(cid, { mode: 'direct', name: 'again' })))
      expect(peers.ipfs(2).pinned.get(cid)).toBe(recursive)
      await peers.pass(GRACE_MS + 60_000)
      expect(peers.ipfs(2).pinned.get(cid)).toBe(direct)
    },
  )

  it('outlasts the purge of a later removal', async () => {
    const site = await start()
    const { peers, cluster, bob, settle, inIpfs } = site
    await (await prepare(site))()
    await settle(bob.pin(pinOf(cid)))
    const { operation } = await settle(cluster.accounts.remove('bob', { isForced: true }))
    const held = async () => (await peers.run(cluster.operations())).map(({ heldUntil }) => heldUntil !== undefined)
    expect(await held()).toEqual([true, true])
    await settle(cluster.purge({ operation }))
    expect([await held(), inIpfs()]).toEqual([
      [false, true],
      [recursive, recursive, recursive],
    ])
  })

  it('is purged despite that request', async () => {
    const site = await start()
    const { peers, cluster, bob, settle, inIpfs } = site
    await (await prepare(site))()
    await settle(bob.pin(pinOf(cid, { mode: 'direct', ...ONE })))
    expect(await peers.run(cluster.purge())).toMatchObject(Array(3).fill({ pins: 1, error: '' }))
    expect(inIpfs()).toEqual([direct])
  })
})

it("undoing an account's removal does not restore an administrator's pin that was removed since", async () => {
  const { peers, cluster, bob, settle } = await start()
  await settle(cluster.pin(pinOf(cid)))
  await settle(bob.pin(pinOf(cid)))
  const { operation } = await settle(cluster.accounts.remove('bob', { isForced: true }))
  await settle(cluster.unpin(cid))
  await peers.all(cluster.undo(operation, ROOT))
  await settle(bob.unpin(cid))
  expect(await peers.at(0).state.get(cid)).toBeUndefined()
})

it('a collection reports nothing as kept for undo once the removal of an account is undone', async () => {
  const site = await start()
  const { peers, cluster, settle } = site
  const isHeld = async () => (await peers.run(cluster.repoGc())).map(({ heldBytes }) => heldBytes !== undefined)
  const remove = await REMOVALS['an account']?.(site)
  await remove?.()
  expect(await isHeld()).toEqual([true, true, true])
  const [latest] = await peers.all(cluster.history({}))
  await settle(Array.fromAsync(cluster.undo(latest?.operation ?? '')))
  expect(await isHeld()).toEqual([false, false, false])
})
