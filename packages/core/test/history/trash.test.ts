import { ALL, account, ROOT } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, type BulkChange, nanosOf, PinKey, PinType, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf, each, flat } from '@cluster/testkit'
import { now } from '@cluster/testkit/harness'
import { describe, expect, it, vi } from 'vitest'
import { BATCH_MAX } from '../../src/claims/bulk/plan.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { Peers } from './peers.ts'

const [a, b, c] = [cidOf('a'), cidOf('b'), cidOf('c')]
const by = (user: string, group?: string) => ({ by: { user, address: undefined, group } })

describe("the administrator's history", () => {
  it.each([false, true])('has versions and pins as one operation, which undo restores (purge: %s)', async (purges) => {
    const { cluster } = await virtualPeer()
    const { requests } = cluster.viewOf(ADMIN_ACCOUNT, ALL)
    const changes: BulkChange[] = []
    for (const cid of [a, b]) {
      const { id } = await requests.set({ cid, name: 'docs' }, { keep: 2 })
      changes.push({ type: 'unpin', cid, request: id })
    }
    await cluster.pin(pinOf(a, { name: 'Tax' }))
    const steps = await flat(cluster.bulk(each<BulkChange>([...changes, { type: 'unpin', cid: a }]), { purges }))
    const operation = steps[0]?.operation ?? ''
    const summary = {
      operation,
      unpinned: 3,
      names: ['docs', 'Tax'],
      heldUntil: purges ? undefined : expect.any(Number),
    }
    expect(await cluster.operations()).toMatchObject([summary])
    expect(await cluster.operations({ search: 'tA' })).toMatchObject([summary])
    expect(await cluster.operations({ search: 'other' })).toEqual([])
    expect(await flat(cluster.history({ name: 'docs' }))).toMatchObject([{ pin: { cid: b } }, { pin: { cid: a } }])
    await flat(cluster.undo(operation))
    expect((await requests.list({})).requests).toMatchObject([{ cid: b }, { cid: a }])
  })

  it("joins the removals of one user's group, and leaves out those of accounts", async () => {
    const { cluster } = await virtualPeer()
    const bob = await account(cluster, 'bob')
    for (const cid of [a, b, c]) await bob.pin(pinOf(cid))
    await cluster.pin(pinOf(a, { name: 'own' }))
    await bob.unpin(b, by('root', 'g'))
    await bob.unpin(c, by('bob:1', 'g'))
    await cluster.unpin(a, by('root', 'g'))
    await bob.unpin(a, ROOT)
    expect(await cluster.operations()).toMatchObject([{ names: [a] }, { unpinned: 2, names: [b, 'own'] }])
    expect(await bob.operations?.()).toHaveLength(3)
  })

  it('leaves out the temporary pin of an upload', async () => {
    const { cluster } = await virtualPeer()
    await cluster.pin(pinOf(a, { metadata: { [PinKey.uploadFor]: 'docs' }, expireAt: nanosOf(now() + 3_600_000) }))
    await cluster.unpin(a)
    expect([await cluster.operations(), await flat(cluster.history())]).toEqual([[], []])
  })
})

it("an unpin by ID removes neither another account's request, nor one for another CID", async () => {
  const { cluster } = await virtualPeer()
  const [bob, eve] = [await account(cluster, 'bob'), await account(cluster, 'eve')]
  const { id } = await bob.requests.create({ cid: a })
  const line = (cid: string) => each<BulkChange>([{ type: 'unpin', cid, request: id }])
  expect(await flat(eve.bulk?.(line(a)))).toMatchObject([{ change: 'keep' }])
  expect(await flat(bob.bulk?.(line(b)))).toMatchObject([{ code: 'BAD_REQUEST' }])
  expect(await flat(bob.bulk?.(line(a)))).toMatchObject([{ change: 'remove', error: '' }])
})

describe('the content check of undo', () => {
  /** Removes a pin whose blocks no peer has, or can fetch. */
  async function removed() {
    const peers = await Peers.start(3)
    const { cluster } = peers.at(0)
    for (const { ipfs } of peers.disks) ipfs.stuck.add(a)
    await peers.run(cluster.pin(pinOf(a)))
    await peers.run(cluster.unpin(a))
    await peers.pass(500)
    const [latest] = await peers.run(cluster.operations())
    const undo = (isDryRun = true) =>
      peers.all(cluster.undo(latest?.operation ?? '', { isDryRun, checksContent: true }))
    return { peers, undo, operation: latest?.operation ?? '' }
  }

  async function slowUndo(peers: Peers, operation: string, { isDryRun = false } = {}) {
    const steps = flat(peers.at(0).cluster.undo(operation, { isDryRun, checksContent: true }))
    await peers.pass(145_000)
    return (await peers.run(steps)).map(({ content }) => content)
  }

  it('reports content that is gone, also when the pin is back already', async () => {
    const { undo } = await removed()
    expect(await undo(false)).toMatchObject([{ change: 'add', error: '', content: 'gone' }])
    expect(await undo(false)).toMatchObject([{ change: 'keep', content: 'gone' }])
  })

  it('covers a pin that has become direct since', async () => {
    const { peers, undo } = await removed()
    await peers.run(peers.at(0).cluster.pin(pinOf(a, { mode: 'direct' })))
    expect(await undo()).toMatchObject([{ change: 'change', content: 'gone' }])
  })

  it('accepts a whole copy on another peer, but not its root alone', async () => {
    const { peers, undo } = await removed()
    peers.ipfs(2).blocks.set(a, Uint8Array.of(1))
    expect((await undo()).map(({ content }) => content)).toEqual([undefined])
    vi.spyOn(peers.ipfs(2), 'readBack').mockResolvedValue({ blocks: 1, bytes: 1, repaired: 0, bad: 1, why: 'missing' })
    expect(await undo()).toMatchObject([{ content: 'gone', contentNote: 'no peer has all of the content' }])
  })

  it('tells a peer that cannot be asked from one that lacks the method', async () => {
    const { peers, undo } = await removed()
    peers.ipfs(2).blocks.set(a, Uint8Array.of(1))
    for (const method of ['PinTracker.Holdings', 'PinTracker.HasContent']) {
      peers.blocked.add(method)
      expect(await undo()).toMatchObject([{ content: 'unknown' }])
      peers.blocked.clear()
      peers.unknown.add(method)
      expect(await undo()).toMatchObject([{ content: 'unchecked' }])
      peers.unknown.clear()
    }
  })

  it.each([
    { holder: 0, bad: 0, content: undefined },
    { holder: 2, bad: 0, content: undefined },
    { holder: 2, bad: 1, content: 'gone' },
  ])('waits for a long read on peer $holder that finds $bad bad blocks', async ({ holder, bad, content }) => {
    const { peers, operation } = await removed()
    peers.ipfs(holder).blocks.set(a, Uint8Array.of(1))
    vi.spyOn(peers.ipfs(holder), 'readBack').mockImplementation(async (_, { signal, onProgress } = {}) => {
      for (const blocks of [1, 2])
        await pause(peers.clock, 70_000, signal).then(() => onProgress?.({ blocks, bytes: blocks }))
      return { blocks: 2, bytes: 2, repaired: 0, bad, why: '' }
    })
    expect(await slowUndo(peers, operation, { isDryRun: true })).toEqual([content])
  })

  it('restores all pins before it reads, and gives up once on an IPFS node that hangs', async () => {
    const peers = await Peers.start(1)
    const [{ cluster }, ipfs] = [peers.at(0), peers.ipfs(0)]
    const cids = Array.from({ length: BATCH_MAX + 1 }, (_, i) => cidOf(`${i}`))
    for (const cid of cids) ipfs.stuck.add(cid)
    await peers.run(Promise.all(cids.map((cid) => cluster.pin(pinOf(cid)))))
    const [removal] = await peers.all(cluster.bulk(each<BulkChange>(cids.map((cid) => ({ type: 'unpin', cid })))))
    for (const cid of cids) ipfs.blocks.set(cid, Uint8Array.of(1))
    const pinsAtRead: number[] = []
    vi.spyOn(ipfs, 'readBack').mockImplementation(async (_, { signal } = {}) => {
      pinsAtRead.push((await flat(cluster.pins(PinType.data))).length)
      return new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)))
    })
    expect(await slowUndo(peers, removal?.operation ?? '')).toEqual(cids.map(() => 'unknown'))
    expect(pinsAtRead).toEqual([cids.length])
  })
})
