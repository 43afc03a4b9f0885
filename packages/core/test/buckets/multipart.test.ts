import { Entries } from '@cluster/account-service/harness'
import { type ChooseParts, PinType } from '@cluster/interface'
import { flat } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import {
  BUCKET,
  bodyOf,
  bytesOf,
  CHUNK,
  cidOfAdd,
  everyPart,
  named,
  outcomesOf,
  type Site,
  startSite,
  unread,
} from './support.ts'

const WEEK_MS = 7 * 86_400_000
const GONE = { code: 'UPLOAD_NOT_FOUND' }
const PAGE = { after: 0, limit: 1_000 }

/** Begins an upload, and sends its parts at once, through all peers. */
async function uploaded({ peers, run, via }: Site, key: string, parts: readonly (string | Uint8Array)[]) {
  const upload = await run(via(0).beginUpload(named(key)))
  await run(Promise.all(parts.map((part, i) => via(i % peers.ids.length).putPart(upload, i + 1, bodyOf(part)))))
  return upload
}

const pinned = async ({ peers, run }: Site) =>
  (await run(flat(peers.at(0).cluster.pins(PinType.all)))).map(({ cid }) => cid)

it('parts of whole chunks make the object that an add would, and only its new root is sent', async () => {
  const site = await startSite()
  const { peers, nodes, get, run, via, usage, holdersOf } = site
  const parts = [bytesOf(2 * CHUNK, 'a'), bytesOf(CHUNK, 'b'), bytesOf(10, 'c')]
  const upload = await uploaded(site, 'a', parts)
  const moved = () => nodes.reduce((sum, node) => sum + node.putBytes + node.fetchedBytes, 0)
  const before = moved()
  const object = await run(via(1).completeUpload(upload, everyPart))
  expect(moved() - before).toBeLessThan(2_000)
  expect(object).toMatchObject({ size: 3 * CHUNK + 10, etag: 'joined-3', parts: [[2 * CHUNK], [CHUNK], [10]] })
  await peers.pass(2_000)
  for (const node of nodes) node.collect()
  expect([await pinned(site), holdersOf(object.cid)]).toEqual([[object.cid], [0, 1, 2]])
  expect((await usage()).bytes).toBeLessThan(object.size + 1_000)
  expect((await get('a')).equals(Buffer.concat(parts))).toBe(true)
  expect(object.cid).toBe(await cidOfAdd(site, Buffer.concat(parts)))
})

it('an object has the latest content of the chosen parts, and the headers of its upload', async () => {
  const site = await startSite({ count: 1 })
  const { get, run, via } = site
  const api = via(0, ['add'])
  const headers = { 'content-type': 'text/plain' }
  const upload = await run(api.beginUpload(named('a'), { headers }))
  for (const [number, part] of [
    [7, 'stale '],
    [2, 'one '],
    [5, 'unused '],
    [7, 'two '],
    [8, ''],
    [9, 'three'],
  ] as const)
    await run(api.putPart(upload, number, bodyOf(part)))
  expect(await run(api.upload(upload))).toEqual(upload)
  expect(await run(api.parts(upload, { after: 2, limit: 2 }))).toMatchObject([{ number: 5 }, { number: 7, size: 4 }])
  const choosing =
    (...numbers: number[]): ChooseParts =>
    (_, parts) => ({ etag: 'x', parts: numbers.flatMap((n) => parts.filter(({ number }) => number === n)) })
  for (const choose of [choosing(), choosing(7, 2), choosing(2, 2)])
    await expect(run(api.completeUpload(upload, choose))).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  const object = await run(api.completeUpload(upload, choosing(2, 7, 8, 9)))
  await site.peers.pass(1_000)
  expect([`${await get('a')}`, object.headers, await pinned(site)]).toEqual(['one two three', headers, [object.cid]])
})

it.each([[['']], [['', '']], [['only']]])('the parts %j make an object', async (parts) => {
  const site = await startSite({ count: 1 })
  await site.run(site.via(0).completeUpload(await uploaded(site, 'a', parts), everyPart))
  await site.peers.pass(2_000)
  site.nodes[0]?.collect()
  expect(`${await site.get('a')}`).toBe(parts.join(''))
})

it('the parts of an upload and its object share their peers, and different uploads do not', async () => {
  const site = await startSite({ cluster: { replicationFactorMin: 1, replicationFactorMax: 1 } })
  const holders = new Set<number>()
  for (const key of 'abc') {
    const upload = await uploaded(
      site,
      key,
      [...'1234'].map((part) => key + part),
    )
    const { cid } = await site.run(site.via(0).completeUpload(upload, everyPart))
    for (const holder of site.holdersOf(cid)) holders.add(holder)
  }
  expect([holders.size, site.nodes.map(({ fetchedBytes }) => fetchedBytes)]).toEqual([3, [0, 0, 0]])
})

it('an upload survives a restart, and is completed with another peer off', async () => {
  const site = await startSite()
  const { peers, get, run, via, holdersOf } = site
  const upload = await uploaded(site, 'a', ['one '])
  await peers.stop(2)
  await run(via(1).putPart(upload, 2, bodyOf('two')))
  await peers.resume(2)
  await peers.stop(1)
  const { cid } = await run(via(2).completeUpload(upload, everyPart))
  expect([holdersOf(cid), `${await get('a')}`]).toEqual([[0, 2], 'one two'])
})

it('concurrent and repeated completions return one object, for as long as the key has it', async () => {
  const site = await startSite()
  const { put, get, run, via } = site
  const upload = await uploaded(site, 'a', ['one ', 'two'])
  const complete = (index: number) => via(index).completeUpload(upload, everyPart, { ifNoneMatch: ['*'] })
  const [object, ...others] = await run(Promise.all([0, 1, 2].map(complete)))
  expect([...others, await run(complete(1))]).toEqual([object, object, object])
  expect(`${await get('a')}`).toBe('one two')
  await put('a', 'other')
  await expect(run(complete(1))).rejects.toMatchObject(GONE)
})

it('of a completion and an abort, one wins, and a completed object is whole', async () => {
  const site = await startSite()
  const { peers, nodes, get, keys, run, via } = site
  const winners = new Set<number>()
  for (const key of ['abort first', 'completion first']) {
    const upload = await uploaded(site, key, [key, '!'])
    const log = peers.at(1).session.accountLog ?? expect.unreachable()
    const commit = log.commit.bind(log)
    const completion = via(0).completeUpload(upload, everyPart)
    // The abort has found the upload by the time that it commits.
    if (key === 'completion first')
      vi.spyOn(log, 'commit').mockImplementationOnce((...args) => completion.then(() => commit(...args)))
    const outcomes = await run(outcomesOf([completion, via(1).abortUpload(upload)]))
    expect(outcomes.toSorted()).toEqual([GONE.code, 'done'])
    winners.add(outcomes.indexOf('done'))
  }
  await peers.pass(2_000)
  for (const node of nodes) node.collect()
  expect([[...winners], await keys()]).toEqual([[1, 0], ['completion first']])
  expect([`${await get('completion first')}`, (await pinned(site)).length]).toEqual(['completion first!', 1])
})

it('a completion that fails its condition keeps its parts, and needs no quota beyond them', async () => {
  const site = await startSite({ count: 1, quota: { bytes: 1_000 } })
  const { put, get, run, via } = site
  await put('a', 'x')
  const parts = ['a'.repeat(500), 'b'.repeat(499)]
  const upload = await uploaded(site, 'a', parts)
  await expect(run(via(0).putPart(upload, 3, bodyOf('c')))).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' })
  const conditional = via(0).completeUpload(upload, everyPart, { ifNoneMatch: ['*'] })
  await expect(run(conditional)).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
  await run(via(0).completeUpload(upload, everyPart))
  expect(`${await get('a')}`).toBe(parts.join(''))
})

it('uploads are listed by key and start, and go with their parts at an abort or with their bucket', async () => {
  const site = await startSite({ count: 1 })
  const { run, via, usage } = site
  const api = via(0)
  const [b, first, second] = [
    await uploaded(site, 'b', ['1']),
    await uploaded(site, 'a', ['2']),
    await uploaded(site, 'a', ['3']),
  ]
  expect((await run(api.uploads(BUCKET, {}))).items).toEqual([first, second, b])
  expect((await run(api.uploads(BUCKET, { after: 'a', afterId: first.uploadId }))).items).toEqual([second, b])
  await run(api.abortUpload(first))
  expect(await pinned(site)).toHaveLength(2)
  for (const name of [first, { ...second, key: 'b' }, { ...second, uploadId: 'é' }]) {
    const calls = [api.upload(name), api.parts(name, PAGE), api.putPart(name, 1, unread()), api.abortUpload(name)]
    expect(new Set(await run(outcomesOf([...calls, api.completeUpload(name, everyPart)])))).toEqual(
      new Set([GONE.code]),
    )
  }
  await run(api.remove(BUCKET))
  expect([await pinned(site), await usage()]).toMatchObject([[], { pins: 0, bytes: 0 }])
})

it('an abandoned upload expires with its parts a week after its start, and a completed one does not', async () => {
  const site = await startSite({ count: 1, cluster: { stateSyncIntervalMs: 1_000 } })
  const { peers, get, run, via } = site
  using _ = vi.spyOn(Entries.prototype, 'now').mockReturnValue(Math.round(peers.clock.now()) - WEEK_MS + 5_000)
  const abandoned = await uploaded(site, 'a', ['one', 'two'])
  const { cid } = await run(via(0).completeUpload(await uploaded(site, 'b', ['three ', 'four']), everyPart))
  await peers.pass(2_000)
  expect(await run(via(0).parts(abandoned, PAGE))).toHaveLength(2)
  await peers.pass(6_000)
  await expect(run(via(0).upload(abandoned))).rejects.toMatchObject(GONE)
  expect([await pinned(site), `${await get('b')}`]).toEqual([[cid], 'three four'])
})
