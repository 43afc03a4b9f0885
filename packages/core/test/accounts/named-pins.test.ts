import { ALL, account } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, type Operations, type PinListOptions, PinType, pinHasName, pinOf } from '@cluster/interface'
import { addOptions, cidOf, file, flat, upload } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]

const listed = (api: Operations, options?: PinListOptions) => flat(api.pins(PinType.all, options))

describe.each(['an administrator', 'an account'])('the named pin of %s', (who) => {
  /** `a` is only a version, `b` also an unnamed pin, and `c` also a pin with another name. */
  async function setUp() {
    const { cluster } = await virtualPeer()
    const view = who === 'an account' ? await account(cluster, 'alice') : cluster.viewOf(ADMIN_ACCOUNT, ALL)
    const api: Operations = who === 'an account' ? view : cluster
    await api.pin(pinOf(b))
    await api.pin(pinOf(c, { name: 'build' }))
    for (const cid of [a, b, c]) await view.requests.set({ cid, name: 'website' }, { keep: 3 })
    return { cluster, api }
  }
  const NAMES = { [a]: 'website', [b]: 'website', [c]: 'build' }
  const namesOf = (items: readonly { cid: string; name: string }[]) =>
    Object.fromEntries(items.map(({ cid, name }) => [cid, name]))

  it('is found by its name or a part of it, and names the pins that have no name', async () => {
    const { api } = await setUp()
    for (const criteria of [{}, { name: 'website' }, { text: 'EBSI' }])
      expect(namesOf((await listed(api, { criteria })).filter((pin) => pinHasName(pin, 'website')))).toEqual(NAMES)
    expect(namesOf(await Promise.all([a, b, c].map((cid) => api.pinGet(cid))))).toEqual(NAMES)
    expect(namesOf(await Promise.all([a, b, c].map((cid) => api.status(cid))))).toEqual(NAMES)
    await until(async () => expect(namesOf(await flat(api.statusAll(0)))).toEqual(NAMES))
  })

  it('lends its name neither to an edited pin nor to a backup', async () => {
    const { cluster, api } = await setUp()
    const { name, metadata } = await api.pinGet(b)
    const edited = await api.pin(pinOf(b, { name, metadata: { ...metadata, k: 'v' } }))
    expect([edited.name, edited.metadata]).toEqual(['', { k: 'v' }])
    expect((await backupOf(cluster)).match(/"website"/g)).toHaveLength(3)
    expect((await api.pin(pinOf(b, { name: 'renamed', metadata }))).name).toBe('renamed')
  })

  it('does not show to other accounts that pin the same CIDs', async () => {
    const { cluster, api } = await setUp()
    for (const name of ['b1', 'b2', 'b3', 'b4', 'b5']) {
      const other = await account(cluster, name)
      await other.pin(pinOf(a))
      await other.requests.set({ cid: a, name: 'theirs' })
      const seen = [await listed(other), await other.status(a), await flat(other.statusAll(0))]
      expect(JSON.stringify(seen, (_, value) => (typeof value === 'bigint' ? 0 : value))).not.toContain('website')
    }
    expect((await listed(api)).filter((pin) => pinHasName(pin, 'theirs'))).toEqual([])
    expect((await api.pinGet(a)).name).toBe('website')
  })
})

it('verify names a version by its named pin', async () => {
  const { cluster, ipfs } = await virtualPeer()
  await cluster.viewOf(ADMIN_ACCOUNT, ALL).requests.set({ cid: a, name: 'photos' }, { keep: 3 })
  const malformed = { why: 'a date is malformed', paths: ['/a.jpg'] }
  ipfs.readBack = async () => ({ blocks: 1, bytes: 10, repaired: 0, bad: 0, why: '', malformed })
  await until(async () =>
    expect(await flat(cluster.verify({ isWhole: true }))).toMatchObject([
      { malformed: { examples: [{ cid: a, name: 'photos' }] } },
    ]),
  )
})

it('a search lists versions and other pins once each, in the order of the pinset, from any cursor', async () => {
  const { cluster } = await virtualPeer()
  const { requests } = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  for (let i = 0; i < 12; i++) {
    if (i % 3 !== 0) await cluster.pin(pinOf(cidOf(`${i}`), { name: 'site' }))
    if (i % 3 !== 1) await requests.set({ cid: cidOf(`${i}`), name: 'site' }, { keep: 12 })
  }
  const all = (await listed(cluster)).map(({ cid }) => cid)
  for (const [i, after] of [undefined, ...all].entries()) {
    const found = await listed(cluster, { criteria: { name: 'site' }, ...(after && { after }) })
    expect(found.map(({ cid }) => cid)).toEqual(all.slice(i))
  }
})

it('promises no more replicas for a named pin of sharded content than its shards have', async () => {
  const { cluster } = await virtualPeer()
  const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
  const options = addOptions({ shard: true, shardSize: 1_500n, ...once })
  const added = await Array.fromAsync(cluster.add(upload(file('f', Buffer.alloc(400))), options))
  const wanted = { cid: added.findLast(({ name }) => name === 'f')?.cid ?? '', name: 'big' }
  const { requests } = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  const everywhere = { ...wanted, replicationFactorMin: -1, replicationFactorMax: -1 }
  await expect(requests.set(everywhere, { keep: 1 })).rejects.toThrow('shards with replication factor 1')
  expect(await requests.set(wanted, { keep: 1 })).toMatchObject(once)
})
