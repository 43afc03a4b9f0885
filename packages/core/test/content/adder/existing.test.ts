import { ALL, account, ROOT } from '@cluster/account-service/harness'
import {
  type AddOptions,
  millisOf,
  nanosOf,
  type Operations,
  PinKey,
  PinType,
  pinOf,
  publishedUntil,
} from '@cluster/interface'
import { addOptions, collect, file, flat, once, upload } from '@cluster/testkit'
import { now, pass, run } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { backupOf } from '../../accounts/support.ts'
import { virtualPeer } from '../../support/virtual-peer.ts'

const HOUR_MS = 3_600_000
const inHours = (hours: number) => nanosOf(Math.ceil(now() / 1_000) * 1_000 + hours * HOUR_MS)
const upTo = (max: number) => ({ replicationFactorMin: 1, replicationFactorMax: max })
const fixedFor = (kind: string) => ({
  ...(kind.includes('version') && { keep: 3 }),
  ...(kind.includes('sharded') && { shard: true }),
})

async function start(kind: string) {
  const { cluster } = await virtualPeer()
  const alice = kind.includes('account') ? await account(cluster, 'alice') : undefined
  const api: Operations = alice ?? cluster
  const add = async (options: Partial<AddOptions>, text = 'report') => {
    const outputs = await run(
      collect(api.add(upload(file('a', text)), addOptions({ name: 'first', ...fixedFor(kind), ...options }))),
    )
    return {
      cid: outputs.find(({ name }) => name === 'a')?.cid ?? '',
      kept: outputs.at(-1)?.kept,
      last: outputs.at(-1),
    }
  }
  const view = alice ?? (kind.includes('version') ? cluster.viewOf('admin', ALL) : cluster)
  return { cluster, api, add, get: (cid: string) => view.pinGet(cid) }
}

describe.each(['a pin', 'a sharded pin', "an account's pin", 'a version', "an account's version"])('%s', (kind) => {
  it('loses nothing to another upload of its content, which is told so', async () => {
    const { add, get } = await start(kind)
    const first = { ...upTo(2), expireAt: inHours(9), metadata: { owner: 'ann', both: 'ann' } }
    const { cid, kept: none } = await add(first)
    const { kept } = await add({ ...upTo(1), expireAt: inHours(1), metadata: { job: 'bob', both: 'bob' } })
    expect(await get(cid)).toMatchObject({ ...first, metadata: { ...first.metadata, job: 'bob' } })
    expect([none, kept]).toEqual([
      undefined,
      expect.stringMatching(/expiry \(2.*replication \(1 to 2\).*metadata "both"/),
    ])
  })

  it('gains life and replicas from it', async () => {
    const { add, get } = await start(kind)
    const { cid } = await add({ ...upTo(1), expireAt: inHours(1) })
    expect((await add(upTo(2))).kept).toBeUndefined()
    expect(await get(cid)).toMatchObject({ ...upTo(2), expireAt: undefined })
  })

  it('keeps its link', async () => {
    const { api, add, get } = await start(kind)
    const { cid } = await add({})
    await run(flat(api.editPins?.({ cids: [cid] }, { metadata: { [PinKey.published]: cid } })))
    await add({})
    expect((await get(cid)).metadata[PinKey.published]).toBe(cid)
  })

  it('does not pass a longer life on to its link, unless the upload publishes it', async () => {
    const { add, get } = await start(kind)
    const [expireAt, metadata] = [inHours(1), { [PinKey.published]: 'true' }]
    const { cid } = await add({ expireAt, metadata })
    await add({ expireAt: inHours(2) })
    await add({})
    const pin = await get(cid)
    expect([pin.expireAt, publishedUntil(pin)]).toEqual([undefined, millisOf(expireAt)])
    await add({ metadata })
    expect(publishedUntil(await get(cid))).toBe(Infinity)
  })

  it('does not pass the longer life that a restore gives it on to its link', async () => {
    const { cluster, api, add, get } = await start(kind)
    const { cid } = await add({})
    const backup = await run(backupOf(cluster))
    const expireAt = inHours(1)
    await run(flat(api.editPins?.({ cids: [cid] }, { expireAt, metadata: { [PinKey.published]: cid } })))
    await run(flat(cluster.restore(once(backup), ROOT)))
    const pin = await get(cid)
    expect([pin.expireAt, publishedUntil(pin)]).toEqual([undefined, millisOf(expireAt)])
  })
})

it.each(['a pin', 'a sharded pin', "an account's pin"])(
  '%s keeps its name, and its place in that name',
  async (kind) => {
    const { api, add, get } = await start(kind)
    const { cid } = await add({})
    const newer = await add({}, 'newer')
    await pass(5_000)
    expect((await add({ name: 'copy' })).last).toMatchObject({
      kept: expect.stringContaining('its name "first", not "copy"'),
      keptName: 'first',
    })
    expect([(await get(cid)).name, (await api.resolveName?.('first'))?.cid]).toEqual(['first', newer.cid])
    await add({})
    expect((await api.resolveName?.('first'))?.cid).toBe(cid)
  },
)

it.each([0, 1])('a sharded pin loses nothing to a concurrent upload (order %i)', async (order) => {
  const { api, get } = await start('a sharded pin')
  const both = [upTo(2), { ...upTo(1), expireAt: inHours(1) }]
  const adding = (order ? both.toReversed() : both).map((options) =>
    collect(api.add(upload(file('a', 'report')), addOptions({ name: 'first', shard: true, ...options }))),
  )
  const cid = (await run(Promise.all(adding))).flat().find(({ name }) => name === 'a')?.cid ?? ''
  expect(await get(cid)).toMatchObject({ ...upTo(2), expireAt: undefined })
})

it.each(['a pin', "an account's pin", 'a version', "an account's version"])(
  '%s takes many uploads of its content at once',
  async (kind) => {
    const { api, get } = await start(kind)
    // A hundred conditional writes that only retried would not finish in time.
    const keys = Array.from({ length: kind === 'a pin' ? 100 : 20 }, (_, i) => `key${i}`)
    const adding = keys.map((key) =>
      collect(
        api.add(
          upload(file('a', 'report')),
          addOptions({ name: 'first', ...fixedFor(kind), metadata: { [key]: 'x' } }),
        ),
      ),
    )
    const cid = (await run(Promise.all(adding)))[0]?.[0]?.cid ?? ''
    expect(Object.keys((await get(cid)).metadata)).toEqual(expect.arrayContaining(keys))
  },
)

it('shards of another size get the life and the replication of their root', async () => {
  const { cluster, add } = await start('a sharded pin')
  const text = ['a', 'b', 'c'].map((letter) => letter.repeat(400)).join('')
  await add({ ...upTo(2), chunker: 'size-400' }, text)
  await add({ ...upTo(1), chunker: 'size-400', shardSize: 600n, expireAt: inHours(1) }, text)
  const shards = await flat(cluster.pins(PinType.shard))
  expect(shards.length).toBeGreaterThan(1)
  for (const shard of shards) expect(shard).toMatchObject({ ...upTo(2), expireAt: undefined })
})

it("pinning a CID again replaces the administrator's options, but not an account's", async () => {
  const { cluster, api, add } = await start("an account's pin")
  const { cid } = await add({})
  const again = { name: 'second', expireAt: inHours(1) }
  expect(await api.pin(pinOf(cid, again))).toMatchObject({ name: 'first', expireAt: undefined })
  await cluster.pin(pinOf(cid, { name: 'first' }))
  expect(await cluster.pin(pinOf(cid, again), { merges: true })).toMatchObject({ name: 'first', expireAt: undefined })
  expect(await cluster.pin(pinOf(cid, again))).toMatchObject(again)
})

it('the temporary upload of ctl 1.2.0 is refused, since that would remove the existing pin afterwards', async () => {
  const { cluster, add, get } = await start('a pin')
  const { cid } = await add({})
  const temporary = addOptions({ expireAt: inHours(1), metadata: { [PinKey.uploadFor]: 'blog' } })
  await expect(run(collect(cluster.add(upload(file('a', 'report')), temporary)))).rejects.toThrow(
    'upgrade ipfs-cluster-ctl',
  )
  const { name, expireAt, metadata } = await get(cid)
  expect([name, expireAt, metadata]).toEqual(['first', undefined, {}])
})

it("an administrator's removal of an account's pin holds its content, as the history says", async () => {
  const { cluster, api, add } = await start("an account's pin")
  const [theirs, own] = [await add({}), await add({}, 'other')]
  await api.unpin(theirs.cid, ROOT)
  await api.unpin(own.cid, { by: { user: 'alice:0123', address: undefined } })
  expect(await cluster.operations()).toMatchObject([{ user: 'root', heldUntil: expect.any(Number) }])
})
