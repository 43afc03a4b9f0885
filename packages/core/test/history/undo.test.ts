import { ALL } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, type BulkChange, type CidText, nanosOf, type Pin, pinOf } from '@cluster/interface'
import { isPart, withNeeds } from '@cluster/pinset'
import { memoryHistoryStores } from '@cluster/replica'
import { addOptions, cidOf, each, file, upload } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { Peers } from './peers.ts'

const [a, b, c] = [cidOf('a'), cidOf('b'), cidOf('c')]
const alice = { by: { user: 'alice ü', address: '10.0.0.1' } }
const MINUTE = 60_000

const pinset = (peers: Peers, at = 0): Promise<Pin[]> => peers.all(peers.at(at).state.list())
const inIpfs = (peers: Peers, at = 0): CidText[] => [...peers.ipfs(at).pinned.keys()].sort()
const backupOf = async (peers: Peers) => (await peers.run(Array.fromAsync(peers.at(0).cluster.backup()))).join('')
const restore = (peers: Peers, backup: string, options = {}) =>
  peers.all(peers.at(0).cluster.restore(each([Buffer.from(backup)]), options))
const undo = (peers: Peers, operation: string, at = 0) => peers.all(peers.at(at).cluster.undo(operation))

async function pin(peers: Peers, ...cids: CidText[]): Promise<void> {
  for (const cid of cids) await peers.run(peers.at(0).cluster.pin(pinOf(cid, { name: 'first' })))
  await peers.pass(500)
}

/** Unpins the CIDs in one bulk operation, and returns the operation's ID. */
async function removeInBulk(peers: Peers, cids: readonly CidText[], options = {}): Promise<string> {
  const changes = cids.map((cid): BulkChange => ({ type: 'unpin', cid }))
  const steps = await peers.all(peers.at(0).cluster.bulk(each(changes), options))
  expect(steps.map(({ error }) => error)).toEqual(cids.map(() => ''))
  await peers.pass(500)
  return steps[0]?.operation ?? ''
}

/** Adds a sharded file. A longer file starts with the same chunks as a shorter one, so the two share shards. */
async function addSharded(peers: Peers, chunks: number): Promise<CidText> {
  const content = Buffer.concat(Array.from({ length: chunks }, (_, i) => Buffer.alloc(400, i)))
  const options = addOptions({ shard: true, shardSize: 1_500n, chunker: 'size-400', rawLeaves: true })
  const added = await peers.run(Array.fromAsync(peers.at(0).cluster.add(upload(file('f', content)), options)))
  await peers.pass(500)
  return added.findLast(({ name }) => name === 'f')?.cid ?? ''
}

describe('the history', () => {
  it('records each unpin and overwrite with the former pin, user and time, identically on every peer', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a, b, c)
    const [formerA, formerB] = [await peers.at(0).state.get(a), await peers.at(0).state.get(b)]
    const from = peers.clock.now()
    await peers.run(peers.at(1).cluster.unpin(a, alice))
    await peers.run(peers.at(2).cluster.pin(pinOf(b, { name: 'second' }), alice))
    await peers.run(peers.at(2).cluster.pin(pinOf(c, { name: 'first' }), alice))
    await peers.run(peers.at(2).cluster.pin(pinOf(c, { name: 'anonymous' })))
    const entries = await peers.all(peers.at(0).cluster.history())
    expect(entries).toMatchObject([
      { change: 'overwrite', command: 'pin', user: '', pin: { cid: c } },
      { change: 'overwrite', command: 'pin', user: 'alice ü', pin: formerB },
      {
        change: 'unpin',
        command: 'unpin',
        user: 'alice ü',
        pin: formerA,
        time: expect.closeTo(from, -2),
        heldUntil: undefined,
      },
    ])
    for (const at of [1, 2]) expect(await peers.all(peers.at(at).cluster.history())).toEqual(entries)
    expect(await peers.all(peers.at(0).cluster.history({ cid: a }))).toEqual(entries.slice(-1))
  })

  it('drops entries after the retention period', async () => {
    const peers = await Peers.start(1, { retentionMs: MINUTE, gracePeriodMs: 0 })
    await pin(peers, a)
    const operation = await removeInBulk(peers, [a])
    expect(await peers.run(peers.at(0).cluster.operations())).toMatchObject([{ operation, unpinned: 1 }])
    await peers.pass(2 * MINUTE)
    await expect(undo(peers, operation)).rejects.toMatchObject({ code: 'OPERATION_NOT_FOUND' })
  })

  it('enforces its size limit, and reports the undo of a truncated operation as incomplete', async () => {
    const peers = await Peers.start(1, { maxBytes: 200 })
    await pin(peers, a, b, c)
    const operation = await removeInBulk(peers, [a, b, c], { command: 'unpin' })
    await peers.pass(MINUTE)
    await expect(undo(peers, operation)).rejects.toMatchObject({ code: 'HISTORY_INCOMPLETE' })
    expect(await pinset(peers)).toHaveLength(1)
  })

  it('is fetched by a peer that catches up from a snapshot, which unpins nothing until then', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a, b)
    await peers.stop(2)
    const operation = await removeInBulk(peers, [a])
    await peers.run(peers.at(0).cluster.unpin(b))
    // The other peers take snapshots and compact their logs.
    await peers.pass(30_000)
    peers.blocked.add('Cluster.History')
    await peers.resume(2)
    await peers.pass(5_000)
    expect(inIpfs(peers, 2)).toEqual([a, b].sort())
    await expect(undo(peers, operation, 2)).rejects.toMatchObject({ code: 'HISTORY_INCOMPLETE' })
    peers.blocked.clear()
    await peers.pass(3_000)
    expect(inIpfs(peers, 2)).toEqual([a])
    expect(await undo(peers, operation, 2)).toMatchObject([{ cid: a, change: 'add', error: '' }])
  })
})

describe('the grace period', () => {
  it('holds the content of a bulk removal, also across a restart, but not that of a single unpin', async () => {
    const peers = await Peers.start(1, { gracePeriodMs: 2 * MINUTE })
    await pin(peers, a, b)
    await removeInBulk(peers, [a])
    await peers.run(peers.at(0).cluster.unpin(b))
    await peers.stop(0)
    await peers.resume(0)
    await peers.all(peers.at(0).cluster.recoverAll())
    await peers.pass(MINUTE)
    expect(inIpfs(peers)).toEqual([a])
    await peers.pass(MINUTE + 2_000)
    expect(inIpfs(peers)).toEqual([])
  })

  it('is skipped or ended by a purge, which reports peers that did not confirm it', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a, b, c)
    await removeInBulk(peers, [a], { purges: true })
    const operation = await removeInBulk(peers, [b])
    await removeInBulk(peers, [c])
    expect(inIpfs(peers, 1)).toEqual([b, c].sort())
    await peers.stop(2)
    const purged = await peers.run(peers.at(0).cluster.purge({ operation }))
    expect([inIpfs(peers, 0), inIpfs(peers, 1)]).toEqual([[c], [c]])
    expect(purged.filter(({ error }) => error !== '')).toMatchObject([{ peer: peers.ids[2] }])
  })

  it('is not reported as purged while IPFS is down, even on repeated requests', async () => {
    const peers = await Peers.start(1)
    await pin(peers, a)
    await removeInBulk(peers, [a])
    peers.ipfs(0).away = true
    for (const _ of [1, 2]) expect((await peers.run(peers.at(0).cluster.purge()))[0]?.error).toContain('cannot unpin')
  })

  it('covers a pin that a snapshot removes although it was never unpinned', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a)
    await peers.stop(2)
    // Simulate a pin that only the third peer knows, from a diverged log: add it to that peer's record of cluster-made
    // pins.
    await peers.disks[2]?.ledger.set(b, 'held')
    await peers.ipfs(2).pin(pinOf(b))
    await peers.run(peers.at(0).cluster.unpin(a))
    await peers.pass(30_000)
    await peers.resume(2)
    await peers.pass(3_000)
    expect(inIpfs(peers, 2)).toEqual([b])
  })

  it('starts anew if the only history is lost', async () => {
    const peers = await Peers.start(1, { gracePeriodMs: MINUTE })
    await pin(peers, a)
    await removeInBulk(peers, [a])
    await peers.stop(0)
    for (const disk of peers.disks) disk.history = memoryHistoryStores()
    await peers.resume(0)
    await peers.pass(3_000)
    expect(inIpfs(peers)).toEqual([a])
    await peers.pass(MINUTE)
    expect(inIpfs(peers)).toEqual([])
  })

  it('protects content from garbage collection after IPFS has lost its pin', async () => {
    const peers = await Peers.start(1)
    const ipfs = peers.ipfs(0)
    for (const cid of [a, b]) ipfs.blocks.set(cid, new Uint8Array())
    await pin(peers, a, b)
    await removeInBulk(peers, [a, b])
    ipfs.pinned.delete(a)
    await peers.run(peers.at(0).cluster.repoGc())
    expect(ipfs.kept).toEqual([a])
    await peers.run(peers.at(0).cluster.purge())
    await peers.run(peers.at(0).cluster.repoGc())
    expect(ipfs.kept).toEqual([])
  })

  it('is not given to a version that was released while the peer was off', async () => {
    const peers = await Peers.start(3)
    const { requests } = peers.at(0).cluster.viewOf(ADMIN_ACCOUNT, ALL)
    const [old, next] = [cidOf('old'), cidOf('next')]
    await peers.run(requests.set({ name: 'docs', cid: old }, { keep: 1 }))
    await peers.pass(5_000)
    await peers.stop(2)
    await peers.run(requests.set({ name: 'docs', cid: next }))
    await peers.pass(60_000)
    await peers.resume(2)
    await peers.pass(10_000)
    expect([...peers.ipfs(2).pinned.keys()]).toEqual([next])
  })

  it('does not outlast an undo that a peer has skipped with a snapshot', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a)
    const operation = await removeInBulk(peers, [a])
    await peers.stop(2)
    await undo(peers, operation)
    await peers.pass(30_000)
    await peers.resume(2)
    await peers.pass(3_000)
    await peers.run(peers.at(0).cluster.unpin(a))
    await peers.pass(1_000)
    expect(inIpfs(peers, 2)).toEqual([])
  })

  it('ends when the CID is pinned again, so that a single unpin frees it', async () => {
    const peers = await Peers.start(1)
    await pin(peers, a)
    await undo(peers, await removeInBulk(peers, [a]))
    await peers.run(peers.at(0).cluster.unpin(a))
    await peers.pass(500)
    expect(inIpfs(peers)).toEqual([])
  })

  it('rejects a direct pin, which would drop held content', async () => {
    const peers = await Peers.start(1)
    await pin(peers, a)
    const operation = await removeInBulk(peers, [a])
    await expect(peers.run(peers.at(0).cluster.pin(pinOf(a, { mode: 'direct' })))).rejects.toThrow(operation)
  })

  it.each([true, false])(
    'covers shared shards on a peer that got a snapshot (history fetched: %s)',
    async (isFetched) => {
      const peers = await Peers.start(3)
      const [first, second] = [await addSharded(peers, 6), await addSharded(peers, 9)]
      const before = inIpfs(peers, 2)
      await peers.stop(2)
      await removeInBulk(peers, [first])
      await peers.pass(30_000)
      if (!isFetched) peers.blocked.add('Cluster.History')
      await peers.resume(2)
      await peers.pass(3_000)
      await peers.run(peers.at(0).cluster.unpin(second))
      peers.blocked.clear()
      await peers.pass(3_000)
      expect(inIpfs(peers, 2)).toEqual(before)
    },
  )

  it('keeps shared shards when a later operation is purged, and frees them with the last root', async () => {
    const peers = await Peers.start(1)
    const first = await addSharded(peers, 6)
    const needed = inIpfs(peers)
    const second = await addSharded(peers, 9)
    const earlier = await removeInBulk(peers, [first])
    await peers.run(peers.at(0).cluster.purge({ operation: await removeInBulk(peers, [second]) }))
    await peers.pass(5_000)
    expect(inIpfs(peers)).toEqual(expect.arrayContaining(needed))
    await undo(peers, earlier)
    await peers.pass(5_000)
    expect(inIpfs(peers)).toEqual(needed)
  })

  it.each(['whole', 'sharded'])('of %s content ends alone if the advice of explain is followed', async (kind) => {
    const peers = await Peers.start(1)
    await pin(peers, b)
    const cid = kind === 'whole' ? await pin(peers, a).then(() => a) : await addSharded(peers, 6)
    const holds = async () => (await peers.run(peers.at(0).cluster.explain(cid))).peers[0]?.holds
    expect(await holds()).toBeUndefined()
    await removeInBulk(peers, [b])
    await removeInBulk(peers, [cid])
    const [, operation = ''] = /--purge --operation (\w+)/.exec((await holds())?.[0]?.fix ?? '') ?? []
    await peers.run(peers.at(0).cluster.purge({ operation }))
    await peers.pass(5_000)
    expect(inIpfs(peers)).toEqual([b])
  })

  it('covers content that IPFS had not pinned yet', async () => {
    const peers = await Peers.start(1)
    peers.ipfs(0).away = true
    await pin(peers, a)
    await removeInBulk(peers, [a])
    peers.ipfs(0).away = false
    await peers.pass(20_000)
    expect(inIpfs(peers)).toEqual([a])
  })

  it('is mentioned when a peer is short of space', async () => {
    const peers = await Peers.start(1)
    const root = await addSharded(peers, 6)
    await removeInBulk(peers, [root])
    peers.ipfs(0).repo = { repoSize: 10_000n, storageMax: 10_000n }
    await peers.pass(MINUTE)
    const held = /about [\d.]+ k?B in \d+ removed pins is held for undo.*history --purge/
    expect(peers.at(0).cluster.alerts()).toContainEqual(expect.objectContaining({ value: expect.stringMatching(held) }))
    const request = pinOf(a, { replicationFactorMin: 1, replicationFactorMax: 1 })
    await expect(peers.run(peers.at(0).cluster.pin(request))).rejects.toMatchObject({
      data: { refused: [{ why: expect.stringMatching(held) }] },
    })
  })
})

describe('undo', () => {
  it('restores the pins that a restore removed or overwrote, with all options and allocations', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a)
    const backup = await backupOf(peers)
    const options = { metadata: { k: 'v' }, expireAt: nanosOf(peers.clock.now() + 100 * MINUTE) }
    await peers.run(peers.at(0).cluster.pin(pinOf(a, { ...options, name: 'newer' })))
    await peers.run(peers.at(0).cluster.pin(pinOf(b, { ...options, replicationFactorMin: 1, replicationFactorMax: 2 })))
    await peers.run(peers.at(0).cluster.pin(pinOf(c, { mode: 'direct' })))
    const before = await pinset(peers)
    const operation = (await restore(peers, backup, { removesOthers: true }))[0]?.operation ?? ''
    expect(await pinset(peers)).toHaveLength(1)
    await undo(peers, operation, 1)
    expect(await pinset(peers, 1)).toEqual(before)
    expect(await undo(peers, operation)).toEqual([])
  })

  it('gives shards the highest replication of their roots, as an edit does', async () => {
    const peers = await Peers.start(1)
    const first = await addSharded(peers, 6)
    const second = await addSharded(peers, 9)
    const edit = (cids: CidText[], n: number) =>
      peers.all(peers.at(0).cluster.editPins({ cids }, { replicationFactorMin: n, replicationFactorMax: n }))
    const replicas = async () =>
      (await pinset(peers))
        .filter(({ name }) => name.includes('-shard-'))
        .map((pin) => pin.allocations.length || pin.replicationFactorMax)
        .sort()
    const before = await replicas()
    expect(await edit([first], 2)).toMatchObject([{ code: 'NOT_ENOUGH_PEERS' }])
    const [lowered] = await edit([first, second], 1)
    expect(await replicas()).toEqual(before.map(() => 1))
    await undo(peers, lowered?.operation ?? '')
    expect(await replicas()).toEqual(before)

    await edit([first], 1)
    const mixed = [...before.slice(1), 1]
    expect(await replicas()).toEqual(mixed)
    const removal = await removeInBulk(peers, [second])
    await edit([first], 1)
    expect(await replicas()).toEqual([1, 1])
    await undo(peers, removal)
    expect(await replicas()).toEqual(mixed)
  })

  it('gives the parts of sharded content the latest expiry of their roots, as an edit does', async () => {
    const peers = await Peers.start(1)
    const first = await addSharded(peers, 6)
    const second = await addSharded(peers, 9)
    const soon = nanosOf(4e12)
    const edit = (cids: CidText[], expireAt: bigint | null) =>
      peers.all(peers.at(0).cluster.editPins({ cids }, { expireAt }))
    const expiries = async () => (await pinset(peers)).flatMap(({ expireAt }) => expireAt ?? [])
    expect(await edit([first], soon)).toMatchObject([{ what: 'expiry', error: '' }])
    // The root, its cluster DAG, and the one shard that it does not share.
    expect(await expiries()).toEqual([soon, soon, soon])
    await edit([second], soon)
    const [cleared] = await edit([first, second], null)
    expect(await expiries()).toEqual([])
    await undo(peers, cleared?.operation ?? '')
    expect(await expiries()).toEqual((await pinset(peers)).map(() => soon))
  })

  it('restores shared shards that were unpinned later, with another root', async () => {
    const peers = await Peers.start(1)
    const first = await addSharded(peers, 6)
    const before = (await pinset(peers)).map(({ cid }) => cid)
    const second = await addSharded(peers, 9)
    const operation = await removeInBulk(peers, [first])
    await peers.run(peers.at(0).cluster.unpin(second))
    await peers.pass(500)
    expect(await pinset(peers)).toEqual([])
    expect(inIpfs(peers)).toEqual(expect.arrayContaining(before.filter((cid) => cid !== first)))
    expect((await undo(peers, operation)).filter(({ error }) => error !== '')).toEqual([])
    expect((await pinset(peers)).map(({ cid }) => cid)).toEqual(before)
  })
})

describe('a bulk change', () => {
  it('adds nothing from a backup whose checksum is wrong, however long it is', async () => {
    const peers = await Peers.start(1)
    const pins = Array.from({ length: 200 }, (_, i): BulkChange => ({ type: 'pin', pin: pinOf(cidOf(`${i}`)) }))
    await peers.all(peers.at(0).cluster.bulk(each(pins)))
    const lines = (await backupOf(peers)).split('\n')
    const other = await Peers.start(1)
    await expect(restore(other, lines.toSpliced(150, 1).join('\n'))).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' })
    expect(await pinset(other)).toEqual([])
  })

  it('warns in its plan if the leader cannot record it', async () => {
    const peers = await Peers.start(3)
    await pin(peers, a)
    const { cluster } = peers.at(peers.at(0).raft.isLeader ? 1 : 0)
    const plan = () => peers.all(cluster.bulk(each<BulkChange>([{ type: 'unpin', cid: a }]), { isDryRun: true }))
    expect(await plan()).toMatchObject([{ what: '' }])
    peers.unknown.add('Consensus.Features').add('Consensus.ClusterID')
    peers.reconnect()
    expect(await plan()).toMatchObject([{ what: 'no undo' }])
  })

  it('finishes the removal of a sharded pin when it is interrupted', async () => {
    const peers = await Peers.start(1)
    const root = await addSharded(peers, 9)
    const control = new AbortController()
    peers.at(0).state.onChange(() => control.abort())
    const steps = peers.at(0).cluster.bulk(each<BulkChange>([{ type: 'unpin', cid: root }]), { signal: control.signal })
    await peers.all(steps)
    expect(await pinset(peers)).toEqual([])
  })

  it('removes nothing if an addition fails, or if the plan has grown', async () => {
    const peers = await Peers.start(1)
    await pin(peers, a, b)
    const { cluster } = peers.at(0)
    const unpin: BulkChange = { type: 'unpin', cid: b }
    const steps = await peers.all(cluster.bulk(each([unpin, { type: 'pin', pin: pinOf(a, { mode: 'direct' }) }])))
    expect(steps[0]).toMatchObject({ cid: b, error: 'not removed, because 1 pin of the input failed' })
    const grown = peers.all(cluster.bulk(each([unpin]), { maxRemovals: 0 }))
    await expect(grown).rejects.toMatchObject({ code: 'TOO_MANY_REMOVALS' })
    expect(await pinset(peers)).toHaveLength(2)
  })

  it('keeps pins in a smaller cluster as under-replicated, as its dry run says, or lowers their factors', async () => {
    const large = await Peers.start(3)
    await large.run(large.at(0).cluster.pin(pinOf(a, { replicationFactorMin: 3, replicationFactorMax: 3 })))
    const backup = await backupOf(large)
    const small = await Peers.start(1)
    const step = { cid: a, change: 'add', error: '', isUnderReplicated: true }
    expect(await restore(small, backup, { isDryRun: true })).toMatchObject([step])
    expect(await restore(small, backup)).toMatchObject([step])
    expect(await pinset(small)).toMatchObject([{ replicationFactorMin: 3, allocations: [small.ids[0]] }])
    await small.run(small.at(0).cluster.unpin(a))
    await restore(small, backup, { replicationMax: 1 })
    expect(await pinset(small)).toMatchObject([{ replicationFactorMin: 1, replicationFactorMax: 1 }])
  })

  it('restores every shard from a backup that was taken before the add had marked them', async () => {
    const peers = await Peers.start(1)
    await addSharded(peers, 9)
    for (const part of (await pinset(peers)).filter(isPart)) {
      const unmarked = withNeeds(part, part, { isRooted: false, adds: ['an-add'] })
      await peers.run(peers.at(0).consensus.logPin(unmarked))
    }
    const text = await backupOf(peers)
    const other = await Peers.start(1)
    await restore(other, text)
    expect((await pinset(other)).map(({ cid }) => cid)).toEqual((await pinset(peers)).map(({ cid }) => cid))
  })
})
