import { ALL, account, ROOT } from '@cluster/account-service/harness'
import {
  type CidText,
  nanosOf,
  type Operations,
  type Pin,
  type PinEdit,
  PinKey,
  PinType,
  pinOf,
  publishedUntil,
} from '@cluster/interface'
import { cidOf, flat, once } from '@cluster/testkit'
import { now, pass, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const DAY_MS = 86_400_000
const TAX = { name: 'tax', metadata: { year: '2026' } }

type Cluster = Awaited<ReturnType<typeof virtualPeer>>['cluster']

interface Owner {
  /** Returns the API through which the owner sees and changes its claims. */
  open(cluster: Cluster): Promise<Operations>
  replace(cluster: Cluster, from: CidText, pin: Pin): Promise<unknown>
}

const OWNERS: Readonly<Record<string, Owner>> = {
  'a plain pin': {
    open: async (cluster) => cluster,
    replace: (cluster, from, pin) => cluster.replace(from, pin),
  },
  'a request': {
    open: (cluster) => account(cluster, 'alice'),
    async replace(cluster, from, pin) {
      const { requests } = cluster.viewOf('alice', ALL)
      const [old] = (await requests.list({ cids: [from] })).requests
      return requests.replace(old?.id ?? '', pin)
    },
  },
}

/** The pinset stores whole seconds. */
const inMs = (ms: number) => nanosOf(Math.ceil((now() + ms) / 1_000) * 1_000)

describe.each(Object.entries(OWNERS))('%s', (_, owner) => {
  async function start() {
    const { cluster, ipfs } = await virtualPeer({ settings: { cluster: { stateSyncIntervalMs: 1_000 } } })
    for (const text of 'ab') ipfs.blocks.set(cidOf(text), Buffer.from(text))
    const api = await owner.open(cluster)
    const outcomes = async (results: ReturnType<Operations['undo']>) =>
      (await flat(results)).filter(({ cid }) => cid !== '').map(({ change, error }) => error || change)
    return {
      cluster,
      ipfs,
      api,
      edit: (edit: PinEdit) => outcomes(api.editPins({ cids: [a] }, edit)),
      restore: (backup: string, merges = false) => outcomes(cluster.restore(once(backup), { ...ROOT, merges })),
      undo: async () => outcomes(api.undo((await api.operations())[0]?.operation ?? '')),
      stored: async () => (await flat(cluster.pins(PinType.all))).map(({ cid }) => cid),
    }
  }

  it('keeps the options that an edit does not name, and gets the others back by undo', async () => {
    const { api, edit, undo } = await start()
    const expireAt = inMs(DAY_MS)
    await api.pin(pinOf(a, { ...TAX, expireAt }))
    expect(await edit({ name: 'taxes', expireAt: null })).toEqual(['change'])
    expect(await api.pinGet(a)).toMatchObject({ ...TAX, name: 'taxes', expireAt: undefined })
    expect(await edit({ name: 'taxes' })).toEqual(['keep'])
    expect(await undo()).toEqual(['change'])
    expect(await api.pinGet(a)).toMatchObject({ ...TAX, expireAt })
  })

  it('shows its expiry to administrators, expires, and returns without that expiry by undo', async () => {
    const { cluster, api, undo, stored } = await start()
    const expireAt = inMs(2_000)
    await api.pin(pinOf(a, { ...TAX, expireAt }))
    expect(await cluster.pinGet(a)).toMatchObject({ expireAt })
    await until(async () => expect(await stored()).toEqual([]))
    expect(await undo()).toEqual(['add'])
    expect(await api.pinGet(a)).toMatchObject({ ...TAX, expireAt: undefined })
  })

  it('is released once its replacement is stored, and not before', async () => {
    const { cluster, ipfs, api, stored } = await start()
    ipfs.stuck.add(b)
    await api.pin(pinOf(a))
    await owner.replace(cluster, a, pinOf(b))
    await pass(5_000)
    expect(await stored()).toContain(a)
    ipfs.release(b)
    await until(async () => expect(await stored()).toEqual([b]))
  })

  it('returns by a restore, unless it has expired since', async () => {
    const { cluster, api, restore, stored } = await start()
    await api.pin(pinOf(a, TAX))
    await api.pin(pinOf(b, { expireAt: inMs(2_000) }))
    const backup = await backupOf(cluster)
    await api.unpin(a)
    await until(async () => expect(await stored()).toEqual([]))
    expect(await restore(backup)).toEqual(['add', 'keep'])
    expect(await stored()).toEqual([a])
    expect(await api.pinGet(a)).toMatchObject(TAX)
  })

  it('loses nothing by a restore', async () => {
    const { cluster, api, edit, restore } = await start()
    await api.pin(pinOf(a, { ...TAX, expireAt: inMs(DAY_MS) }))
    const backup = await backupOf(cluster)
    await edit({ name: 'taxes', expireAt: null, metadata: { year: null, by: 'me' } })
    expect(await restore(backup)).toEqual(['change'])
    const metadata = { year: '2026', by: 'me' }
    expect(await api.pinGet(a)).toMatchObject({ name: 'taxes', expireAt: undefined, metadata })
  })

  it.each(['undo', 'restore'])('does not get a stopped link back by %s', async (command) => {
    const { cluster, api, restore, undo } = await start()
    await api.pin(pinOf(a, { metadata: { [PinKey.published]: a } }))
    const backup = await backupOf(cluster)
    await api.unpin(a)
    expect(await (command === 'undo' ? undo() : restore(backup))).toEqual(['add'])
    expect(publishedUntil(await api.pinGet(a))).toBeUndefined()
  })

  it('is added by a merge, unless it was removed here', async () => {
    const [here, there] = [await start(), await virtualPeer()]
    await here.api.pin(pinOf(a))
    await flat(there.cluster.restore(once(await backupOf(here.cluster)), ROOT))
    await (here.api === here.cluster ? there.cluster : there.cluster.viewOf('alice', ALL)).pin(pinOf(b))
    await here.api.unpin(a)
    expect(await here.restore(await backupOf(there.cluster), true)).toEqual(['add', 'keep'])
    expect(await here.stored()).toEqual([b])
  })

  it('fails a merge if the other side has promised to keep it longer', async () => {
    const [here, there] = [await start(), await virtualPeer()]
    const expireAt = inMs(DAY_MS)
    await here.api.pin(pinOf(a, { expireAt }))
    await flat(there.cluster.restore(once(await backupOf(here.cluster)), ROOT))
    await (here.api === here.cluster ? there.cluster : there.cluster.viewOf('alice', ALL)).pin(pinOf(a))
    expect(await here.restore(await backupOf(there.cluster), true)).toEqual([
      expect.stringContaining('expires earlier'),
    ])
    expect(await here.api.pinGet(a)).toMatchObject({ expireAt })
  })
})

it("a request cannot pass for a takedown, whose restore would also bring back the request's link", async () => {
  const [lost, used] = [await virtualPeer(), await virtualPeer()]
  lost.ipfs.blocks.set(a, Buffer.from('a'))
  const metadata = { [PinKey.published]: a, [PinKey.record]: a, [PinKey.recordKind]: 'block' }
  await (await account(lost.cluster, 'alice')).pin(pinOf(a, { metadata }))
  await used.cluster.pin(pinOf(b))
  await flat(used.cluster.restore(once(await backupOf(lost.cluster)), ROOT))
  expect(publishedUntil(await used.cluster.viewOf('alice', ALL).pinGet(a))).toBeUndefined()
})
