import { ALL, account, cidsOf, reaches } from '@cluster/account-service/harness'
import {
  ADMIN_ACCOUNT,
  nanosOf,
  type Operations,
  type PinEdit,
  PinKey,
  type PinSelection,
  PinType,
  pinOf,
} from '@cluster/interface'
import { cidOf, flat } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { Peers } from './peers.ts'

const [a, b, c] = [cidOf('a'), cidOf('b'), cidOf('c')]
const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }
const OPTIONS = { name: 'tax', metadata: { year: '2026', state: 'draft' }, expireAt: nanosOf(4e12) }

const edit = (api: Operations, selection: PinSelection, change: PinEdit, isDryRun = false) =>
  flat(api.editPins?.(selection, change, { isDryRun }))

async function start() {
  const { cluster, ipfs } = await virtualPeer()
  ipfs.blocks.set(a, Buffer.from('a'))
  const admin = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  const set = async (name: string, ...cids: string[]) => {
    for (const cid of cids) await reaches(admin, (await admin.requests.set({ cid, name }, { keep: 3 })).id, 'pinned')
  }
  const versions = async () =>
    (await admin.requests.list({})).requests.map(({ name, cid, createdAt, keep, replicationFactorMax: max }) => ({
      name,
      cid,
      createdAt,
      keep,
      max,
    }))
  return { cluster, admin, set, versions }
}

describe('an edit', () => {
  it.each<[PinEdit, object]>([
    [{ name: 'taxes' }, { name: 'taxes' }],
    [{ expireAt: null }, { expireAt: undefined }],
    [{ metadata: { state: null, by: 'me' } }, { metadata: { year: '2026', by: 'me' } }],
    [ONE, { ...ONE, allocations: [expect.any(String)] }],
  ])('changes only %j', async (change, expected) => {
    const { cluster } = await start()
    await cluster.pin(pinOf(a, OPTIONS))
    const before = await cluster.pinGet(a)
    await edit(cluster, { cids: [a] }, change, true)
    expect(await edit(cluster, { names: ['tax'] }, change)).toMatchObject([{ change: 'change', error: '' }])
    expect({ ...(await cluster.pinGet(a)), size: 0 }).toEqual({ ...before, ...expected, size: 0 })
    expect(await edit(cluster, { cids: [a] }, change)).toMatchObject([{ change: 'keep', error: '' }])
  })

  it.each<[PinEdit, object]>([
    [ONE, { max: 1 }],
    [{ name: 'new' }, { name: 'new' }],
  ])('keeps the dates and order of versions, and is undone as one operation: %j', async (change, expected) => {
    const { cluster, set, versions } = await start()
    await cluster.pin(pinOf(a, OPTIONS))
    await set('tax', a, b, c)
    const before = await versions()
    const results = await edit(cluster, { names: ['tax'] }, change)
    expect(results.map(({ error }) => error)).toEqual(['', '', '', ''])
    expect(await versions()).toEqual(before.map((version) => ({ ...version, ...expected })))
    expect(await cluster.operations()).toMatchObject([{ command: 'edit' }])
    await flat(cluster.undo(results[0]?.operation ?? ''))
    expect(await versions()).toEqual(before)
    expect(await cluster.pinGet(a)).toMatchObject({ name: 'tax', replicationFactorMax: -1 })
  })

  it('of a CID under one name leaves the other names with that content alone', async () => {
    const { cluster, set, versions } = await start()
    await set('work', a, b)
    await set('archive', a)
    const results = await edit(cluster, { pins: ['archive', ''].map((name) => ({ cid: a, name })) }, ONE)
    expect(results).toMatchObject([{ change: 'change', error: '' }])
    expect((await versions()).filter(({ max }) => max === 1)).toMatchObject([{ name: 'archive', cid: a }])
    const missing = await edit(cluster, { pins: [{ cid: b, name: 'archive' }] }, ONE)
    expect(missing).toMatchObject([{ change: 'keep', error: expect.stringContaining('none of your pins') }])
  })

  it('that renames one version renames all of its name, and gives the others none of its other changes', async () => {
    const { cluster, set, versions } = await start()
    await set('work', a, b, c)
    await set('archive', a)
    const before = await versions()
    const results = await edit(cluster, { pins: [{ cid: c, name: 'work' }] }, { name: 'office', ...ONE })
    expect(await versions()).toEqual(
      before.map((each) =>
        each.name === 'work' ? { ...each, name: 'office', ...(each.cid === c && { max: 1 }) } : each,
      ),
    )
    await flat(cluster.undo(results[0]?.operation ?? ''))
    expect(await versions()).toEqual(before)
  })

  it('that also allows hidden entries is a share in the history, and its reverse a stop', async () => {
    const { cluster } = await start()
    const cid = 'bafkqaaa'
    await cluster.pin(pinOf(cid))
    await edit(cluster, { cids: [cid] }, { metadata: { [PinKey.published]: cid, [PinKey.publishHidden]: 'true' } })
    await edit(cluster, { cids: [cid] }, { metadata: { [PinKey.published]: null, [PinKey.publishHidden]: null } })
    expect(await cluster.operations()).toMatchObject([{ command: 'unshare' }, { command: 'share' }])
  })

  it('neither merges the versions of two names nor changes a site', async () => {
    const { cluster, admin, set } = await start()
    await set('one', a)
    await set('two', b)
    await expect(edit(cluster, { names: ['one'] }, { name: 'two' })).rejects.toThrow('has versions too')
    await expect(edit(cluster, { cids: [a, b] }, { name: 'new' })).rejects.toThrow('one name at a time')
    await admin.sites?.set({ name: 'one' })
    await expect(edit(cluster, { names: ['one'] }, { name: 'new' })).rejects.toThrow(/sites rm one.*sites add/)
    expect(await edit(cluster, { filter: {} }, ONE)).toMatchObject([{ error: '' }, { error: '' }])
    expect(await edit(cluster, { names: ['site one'] }, ONE)).toMatchObject([{ code: 'PIN_INVALID' }])
  })

  it('names the pins that it cannot change', async () => {
    const { cluster } = await start()
    await cluster.pin({ ...pinOf(b), type: PinType.meta, reference: c })
    const errorOf = async (cid: string, change: PinEdit) => (await edit(cluster, { cids: [cid] }, change))[0]?.error
    expect(await errorOf(b, { name: 'large' })).toBe('')
    expect(await errorOf(c, ONE)).toContain('none of your pins')
    await expect(errorOf(a, { metadata: { 'pin-record': a } })).rejects.toThrow('reserved')
  })

  it("stays within the caller's pins, quota and scopes", async () => {
    const { cluster } = await start()
    const bob = await account(cluster, 'bob', { replication: 1, pins: 1 })
    await cluster.pin(pinOf(a))
    await bob.requests.set({ cid: b, name: 'old' })
    const all = { filter: {} }
    expect(await edit(cluster, all, { metadata: { k: 'v' } })).toMatchObject([{ cid: a, error: '' }])
    expect(await edit(bob, all, { metadata: { k: 'v' } })).toMatchObject([{ cid: b, error: '' }])
    for (const change of [{ replicationFactorMax: 2 }, { name: 'new' }])
      expect(await edit(bob, all, change)).toMatchObject([{ code: 'QUOTA_EXCEEDED' }])
    expect(await bob.pinGet(b)).toMatchObject({ name: 'old' })
    await expect(edit(cluster.viewOf('bob', ['read', 'pin']), all, ONE)).rejects.toThrow('unpin')
  })

  it.each([0, 1, 2])('lowers the replication to a peer that is up, while peer %i is down', async (down) => {
    const peers = await Peers.start(3)
    const { cluster } = peers.at((down + 1) % 3)
    await peers.run(cluster.pin(pinOf(a)))
    await peers.run(cluster.pin(pinOf(b, { replicationFactorMin: 3, replicationFactorMax: 3 })))
    await peers.stop(down)
    expect(await peers.run(edit(cluster, { filter: {} }, ONE))).toMatchObject([{ error: '' }, { error: '' }])
    for (const cid of [a, b]) expect((await cluster.pinGet(cid)).allocations[0]).not.toBe(peers.ids[down])
  })

  it('reports success only for those concurrent edits of a version that last, and revives no version', async () => {
    const peers = await Peers.start(3)
    const { requests } = peers.at(0).cluster.viewOf(ADMIN_ACCOUNT, ALL)
    await peers.run(requests.set({ cid: a, name: 'kept' }))
    const { id } = await peers.run(requests.set({ cid: b, name: 'removed' }))
    await peers.pass(1_000)
    const edits = [0, 1, 2].map((n) => edit(peers.at(n).cluster, { filter: {} }, { metadata: { [n]: 'set' } }))
    const [results] = await peers.run(Promise.all([Promise.all(edits), requests.remove(id)]))
    await peers.pass(1_000)
    const errors = results.map((steps) => steps.find(({ cid }) => cid === a)?.error)
    expect([...new Set(errors)].sort()).toEqual(['', expect.stringContaining('at the same time')])
    const left = (await peers.run(requests.list({}))).requests.map(({ metadata }) => Object.keys(metadata))
    expect(left).toEqual([errors.flatMap((error, n) => (error === '' ? `${n}` : []))])
  })

  it('does not overwrite a concurrent edit or unpin', async () => {
    const peers = await Peers.start(3)
    const { cluster } = peers.at(0)
    for (const cid of [a, b]) await peers.run(cluster.pin(pinOf(cid)))
    const edits = [0, 1, 2].map((n) => edit(peers.at(n).cluster, { filter: {} }, { metadata: { [n]: 'set' } }))
    await peers.run(Promise.all([...edits, cluster.unpin(b)]))
    await peers.pass(1_000)
    expect(await cidsOf(cluster)).toEqual([a])
    expect((await cluster.pinGet(a)).metadata).toEqual({ 0: 'set', 1: 'set', 2: 'set' })
  })
})
