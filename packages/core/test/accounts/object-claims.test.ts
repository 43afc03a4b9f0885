import { ALL, account, cidsOf, ROOT } from '@cluster/account-service/harness'
import { putObject } from '@cluster/accounts/harness'
import { type AccountView, type PinEdit, type PinSelection, PUBLIC_BACKUPS, pinOf } from '@cluster/interface'
import { FakeIpfs, flat, once } from '@cluster/testkit'
import { pass, run, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { defaultSettings } from '../../src/node/default-settings.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const bucket = 'photos'
const DENIED = { code: 'ACCESS_DENIED' }
const EXPOSED = { code: 'BACKUPS_EXPOSED' }

const bodyOf = (text: string) => ({ chunks: once(text), digests: () => ({ etag: text }) })

const put = ({ buckets }: AccountView, key: string, text: string) =>
  run(buckets.put({ bucket, key }, bodyOf(text), { headers: { 'content-type': 'text/plain' } }))

const erase = ({ buckets }: AccountView, ...keys: string[]) =>
  run(
    buckets.delete(
      bucket,
      keys.map((key) => ({ key })),
    ),
  )

/** The text of each object, by its key. */
async function contents({ buckets }: AccountView): Promise<Record<string, string>> {
  const found: Record<string, string> = {}
  for (const { key } of (await run(buckets.objects(bucket, {}))).items) {
    const chunks = buckets.read(await run(buckets.object({ bucket, key })), undefined)
    found[key] = Buffer.concat(await run(Array.fromAsync(chunks))).toString()
  }
  return found
}

async function withBucket(objects: Record<string, string> = {}, ipfs = new FakeIpfs()) {
  const { cluster, session } = await virtualPeer({
    ipfs,
    settings: { cluster: { ...defaultSettings.cluster, autoGc: true } },
  })
  const alice = await run(account(cluster, 'alice'))
  await run(alice.buckets.create(bucket))
  for (const [key, text] of Object.entries(objects)) await put(alice, key, text)
  return { cluster, session, alice }
}

const succeeds = async <T extends { error: string }>(results: AsyncIterable<readonly T[]>): Promise<T[]> => {
  const all = await run(flat(results))
  expect(all.filter(({ error }) => error !== '')).toEqual([])
  return all
}

async function undoLast(view: AccountView) {
  const [{ operation = '' } = {}] = await run(view.operations())
  return succeeds(view.undo(operation, { checksContent: true }))
}

const holds = (view: AccountView, pins: number) =>
  until(async () => expect((await view.requests.account()).usage.pins).toBe(pins))

it('the APIs for pins and requests neither show nor remove an object, but its CID can be read', async () => {
  const { cluster, alice } = await withBucket()
  const changes = alice.changes()[Symbol.asyncIterator]()
  const firstChange = changes.next()
  await pass(100)
  const { cid } = await put(alice, 'a', 'one')
  expect([await cidsOf(alice), (await alice.requests.list({ cids: [cid] })).requests]).toEqual([[], []])
  expect((await cluster.accounts.requests({})).requests).toEqual([])
  await expect(run(alice.unpin(cid))).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  await expect(run(cluster.unpin(cid))).rejects.toMatchObject({ code: 'PIN_REQUESTED' })
  const file = await run(alice.fileAt(`/ipfs/${cid}`))
  expect(Buffer.concat(await run(Array.fromAsync(file.read()))).toString()).toBe('one')
  await run(alice.pin(pinOf(cid, { name: 'plain' })))
  expect((await run(firstChange)).value).toMatchObject([{ pin: { name: 'plain' } }])
  await changes.return?.()
  await run(alice.unpin(cid))
  expect(await contents(alice)).toEqual({ a: 'one' })
})

it('a gateway that serves all pins serves an object only once its account pins the CID', async () => {
  const { cluster, alice } = await withBucket()
  const { cid } = await put(alice, 'a', 'private')
  await expect(run(cluster.gatewaySource.open(cid, {}))).rejects.toMatchObject({ code: 'CONTENT_NOT_FOUND' })
  await run(alice.pin(pinOf(cid)))
  await expect(run(cluster.gatewaySource.open(cid, {}))).resolves.toBeDefined()
})

it('the leader frees overwritten objects', async () => {
  const { cluster, alice } = await withBucket()
  await Promise.all(Array.from({ length: 20 }, (_, i) => put(alice, 'a', `text ${i}`)))
  await holds(alice, 2)
  expect(await cidsOf(cluster)).toEqual([(await alice.buckets.object({ bucket, key: 'a' })).cid])
})

it('the leader frees overwritten objects during a stream of overwrites', async () => {
  const { session, alice } = await withBucket()
  const [ROUNDS, BATCH] = [4, 450]
  for (let round = 0; round < ROUNDS; round++) {
    const puts = Array.from({ length: BATCH }, (_, i) => ({ ...putObject(BATCH * round + i, 'a', 0), isStored: true }))
    await session.accountLog?.commit(puts.map((each) => JSON.stringify(each)))
    await pass(50)
  }
  const freed = ROUNDS * BATCH - (await alice.requests.account()).usage.pins
  expect(freed).toBeGreaterThan(100 * ROUNDS)
})

describe('undo', () => {
  it('brings back the objects of a delete as they were', async () => {
    const { alice } = await withBucket({ a: 'one', 'b/ü': 'two' })
    const before = await alice.buckets.object({ bucket, key: 'a' })
    await pass(5_000)
    await erase(alice, 'a', 'b/ü')
    expect((await undoLast(alice)).map(({ name }) => name).sort()).toEqual(['s3://photos/a', 's3://photos/b/ü'])
    expect(await contents(alice)).toEqual({ a: 'one', 'b/ü': 'two' })
    expect(await alice.buckets.object({ bucket, key: 'a' })).toEqual(before)
  })

  it.each([0, 5_000])('takes back an overwrite after %i ms, and can be undone itself', async (ms) => {
    const { alice } = await withBucket({ a: 'one' })
    await put(alice, 'a', 'two')
    await pass(ms)
    await undoLast(alice)
    expect(await contents(alice)).toEqual({ a: 'one' })
    await undoLast(alice)
    expect(await contents(alice)).toEqual({ a: 'two' })
    await holds(alice, 2)
  })

  it('leaves the key as it is if the former content has been collected', async () => {
    const ipfs = new FakeIpfs()
    const { alice } = await withBucket({ a: 'one' }, ipfs)
    const { cid } = await alice.buckets.object({ bucket, key: 'a' })
    await put(alice, 'a', 'two')
    await holds(alice, 2)
    ipfs.blocks.delete(cid)
    const [{ operation = '' } = {}] = await run(alice.operations())
    const [{ error = '' } = {}] = await run(flat(alice.undo(operation, {})))
    expect(error).toContain('no peer has the content')
    expect(await contents(alice)).toEqual({ a: 'two' })
  })

  it('brings back a bucket', async () => {
    const { alice } = await withBucket()
    const before = await alice.buckets.list()
    await run(alice.buckets.remove(bucket))
    expect(await undoLast(alice)).toMatchObject([{ name: 's3://photos', change: 'add' }])
    expect(await alice.buckets.list()).toEqual(before)
  })

  it('brings back a removed account with its current objects, but no unfinished upload', async () => {
    const { cluster, alice } = await withBucket({ a: 'one' })
    const upload = await run(alice.buckets.beginUpload({ bucket, key: 'b' }))
    await run(alice.buckets.putPart(upload, 1, bodyOf('part')))
    await put(alice, 'a', 'two')
    await expect(run(cluster.accounts.remove('alice', ROOT))).rejects.toMatchObject({ code: 'ACCOUNT_NOT_EMPTY' })
    const { operation } = await run(cluster.accounts.remove('alice', { ...ROOT, isForced: true }))
    expect(await cidsOf(cluster)).toEqual([])
    await succeeds(cluster.undo(operation, ROOT))
    expect(await contents(alice)).toEqual({ a: 'two' })
    await holds(alice, 2)
  })
})

describe('a restore', () => {
  it('brings buckets and objects into a new cluster', async () => {
    const ipfs = new FakeIpfs()
    const { cluster, alice } = await withBucket({ a: 'one' }, ipfs)
    await run(alice.buckets.create('empty'))
    const backup = await run(backupOf(cluster))
    await pass(5_000)
    const { cluster: fresh } = await virtualPeer({ ipfs })
    await succeeds(fresh.restore(once(backup), ROOT))
    const shown = async ({ buckets }: AccountView) => [await buckets.list(), await buckets.object({ bucket, key: 'a' })]
    expect(await shown(fresh.viewOf('alice', ALL))).toEqual(await shown(alice))
    expect(await succeeds(fresh.restore(once(backup), ROOT))).toEqual([])
  })

  it.each([
    [{}, { a: 'new', b: 'two', c: 'new too' }],
    [{ merges: true }, { a: 'new', c: 'new too' }],
    [{ removesOthers: true }, { a: 'one', b: 'two' }],
  ])('with %j leaves the objects %j', async (options, expected) => {
    const { cluster, alice } = await withBucket({ a: 'one', b: 'two' })
    const backup = await run(backupOf(cluster))
    await put(alice, 'a', 'new')
    await put(alice, 'c', 'new too')
    await erase(alice, 'b')
    await succeeds(cluster.restore(once(backup), { ...ROOT, ...options }))
    expect(await contents(alice)).toEqual(expected)
  })

  it('lists no object whose content the cluster lacks', async () => {
    const backup = await run(backupOf((await withBucket({ a: 'one' })).cluster))
    const { cluster } = await virtualPeer()
    const results = await run(flat(cluster.restore(once(backup), ROOT)))
    expect(results.filter(({ error }) => error)).toMatchObject([{ name: 's3://photos/a' }])
    expect(await contents(cluster.viewOf('alice', ALL))).toEqual({})
  })

  it('that has taken a key from a newer object can be undone', async () => {
    const { cluster, alice } = await withBucket({ a: 'one' })
    const backup = await run(backupOf(cluster))
    await put(alice, 'a', 'new')
    const results = await succeeds(cluster.restore(once(backup), { ...ROOT, removesOthers: true }))
    await succeeds(cluster.undo(results.at(-1)?.operation ?? '', ROOT))
    expect(await contents(alice)).toEqual({ a: 'new' })
  })
})

describe('an edit', () => {
  const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }
  const edit = (view: AccountView, selection: PinSelection, change: PinEdit = ONE) =>
    run(flat(view.editPins(selection, change)))

  it.each<[PinSelection, string[]]>([
    [{ names: ['s3://photos'] }, ['a', 'b/c']],
    [{ names: ['s3://photos/a'] }, ['a']],
    [{ filter: { search: 's3://photos/b/' } }, ['b/c']],
    [{ filter: {} }, []],
  ])('of %j changes the replication of %j', async (selection, keys) => {
    const { cluster, alice } = await withBucket({ a: 'one', 'b/c': 'two' })
    const { items } = await alice.buckets.objects(bucket, {})
    await edit(alice, selection)
    const pins = await Promise.all(items.map(({ cid }) => cluster.pinGet(cid)))
    expect(items.filter((_, i) => pins[i]?.replicationFactorMax === 1).map(({ key }) => key)).toEqual(keys)
    expect((await alice.buckets.objects(bucket, {})).items).toEqual(items)
  })

  it('of any other option fails', async () => {
    const { alice } = await withBucket({ a: 'one' })
    const results = await edit(alice, { names: ['s3://photos/a'] }, { metadata: { 'pin-published': 'true' } })
    expect(results).toMatchObject([{ error: expect.stringContaining('only the replication') }])
  })

  it('is undone without taking the key from a later object', async () => {
    const { alice } = await withBucket({ a: 'one' })
    const [{ operation = '' } = {}] = await edit(alice, { names: ['s3://photos'] })
    await put(alice, 'a', 'two')
    expect(await succeeds(alice.undo(operation))).toMatchObject([
      { change: 'keep', what: 'the key has a newer object' },
    ])
    expect(await contents(alice)).toEqual({ a: 'two' })
  })
})

describe('another account', () => {
  it.each([true, false])('gets an object only once it is published, where canSearch is %j', async (canSearch) => {
    const { cluster, alice } = await withBucket({}, Object.assign(new FakeIpfs(), { canSearch }))
    const bob = await run(account(cluster, 'bob'))
    const { cid } = await put(alice, 'a', 'one')
    await expect(run(bob.pin(pinOf(cid)))).rejects.toMatchObject(DENIED)
    await expect(run(bob.fileAt(`/ipfs/${cid}`))).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
    await run(alice.pin(pinOf(cid, { metadata: { 'pin-published': cid } })))
    await until(() => bob.pinDryRun(pinOf(cid)))
  })

  it('cannot pin a deleted or overwritten object, or a part, while its blocks are spared', async () => {
    const ipfs = Object.assign(new FakeIpfs(), { canSearch: true, canSpareRoots: true })
    const { cluster, alice } = await withBucket({ a: 'one', b: 'two' }, ipfs)
    const bob = await run(account(cluster, 'bob'))
    const upload = await run(alice.buckets.beginUpload({ bucket, key: 'c' }))
    await run(alice.buckets.putPart(upload, 1, bodyOf('part')))
    const cids = await cidsOf(cluster)
    const overwritten = await alice.buckets.object({ bucket, key: 'a' })
    await put(alice, 'a', 'new')
    await erase(alice, 'b')
    await run(alice.buckets.abortUpload(upload))
    await holds(alice, 2)
    expect(cids).toHaveLength(3)
    for (const cid of cids) await expect(run(bob.pin(pinOf(cid)))).rejects.toMatchObject(DENIED)
    await expect(run(alice.pin(pinOf(overwritten.cid)))).resolves.toMatchObject({ cid: overwritten.cid })
  })
})

it('a node that serves strangers gets no bucket or object, unless that is accepted', async () => {
  const backup = await run(backupOf((await withBucket({ a: 'one' })).cluster))
  const ipfs = Object.assign(new FakeIpfs(), { refusesStrangers: false })
  const { cluster } = await virtualPeer({ ipfs })
  const restored = await run(flat(cluster.restore(once(backup), ROOT)).catch((err: unknown) => [err]))
  expect(restored).toContainEqual(expect.objectContaining(EXPOSED))
  const alice = cluster.viewOf('alice', ALL)
  await expect(run(alice.buckets.create(bucket))).rejects.toThrow(/cannot store objects.*public-backups allow/)
  await run(cluster.pin(pinOf(PUBLIC_BACKUPS.cid)))
  await run(alice.buckets.create(bucket))
  await put(alice, 'a', 'one')
  await run(cluster.unpin(PUBLIC_BACKUPS.cid))
  const stored = ipfs.blocks.size
  await expect(put(alice, 'b', 'two')).rejects.toMatchObject(EXPOSED)
  expect([ipfs.blocks.size, await contents(alice)]).toEqual([stored, { a: 'one' }])
})
