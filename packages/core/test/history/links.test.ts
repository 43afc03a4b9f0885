import { ALL, account, ROOT, reaches } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import {
  nanosOf,
  type Operations,
  PINSET_BACKUP,
  type PinEdit,
  PinKey,
  PUBLIC_BACKUPS,
  pinOf,
  type RestoredPin,
} from '@cluster/interface'
import { blocks, DagIpfs, leaf } from '@cluster/replica/harness'
import { cidOf, flat, once } from '@cluster/testkit'
import { now, pass, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const content = leaf('shared')
const [cid, other] = [`${content}`, cidOf('other')]
const MINUTE_MS = 60_000

const operationOf = (steps: readonly RestoredPin[]): string => steps.at(-1)?.operation ?? ''
const notesOf = (steps: readonly RestoredPin[]) => steps.flatMap(({ linkNote }) => linkNote ?? [])

async function start(holder: string) {
  const { cluster, ipfs } = await virtualPeer()
  new DagIpfs(ipfs).stored.set(keyOf(content), blocks.get(cid) as Uint8Array)
  const view = holder === 'a request' ? await account(cluster, 'alice') : cluster.viewOf('admin', ALL)
  const api: Operations = holder === 'a request' ? view : cluster
  const edit = async (change: PinEdit) => operationOf(await flat(api.editPins?.({ cids: [cid] }, change)))
  const settled = async () => {
    for (const { id } of (await view.requests.list({})).requests) await reaches(view, id, 'pinned')
  }
  if (holder === 'a version') await view.requests.set({ cid, name: 'first' })
  else await api.pin(pinOf(cid, { name: 'first' }))
  await settled()
  return {
    cluster,
    edit,
    share: () => edit({ metadata: { [PinKey.published]: cid } }),
    stop: () => edit({ metadata: { [PinKey.published]: null } }),
    async unpin() {
      const request = (await view.requests.list({})).requests[0]?.id
      return operationOf(await flat(api.bulk?.(ReadableStream.from([{ type: 'unpin', cid, request } as const]))))
    },
    operations: async () => (await api.operations?.()) ?? [],
    undo: (operation: string) => flat(api.undo?.(operation)),
    restore: (backup: string) => flat(cluster.restore(once(backup), ROOT)),
    held: async () => (holder === 'a pin' ? await flat(api.pins(0)) : (await view.requests.list({})).requests),
    isShared: () => settled().then(async () => (await cluster.sites.shares?.())?.length === 1),
  }
}

describe.each(['a pin', 'a request', 'a version'])('%s', (holder) => {
  it('is not shared again by undoing the stop or an earlier rename, nor by a restore', async () => {
    const { cluster, edit, share, stop, undo, restore, held, isShared } = await start(holder)
    await share()
    const backup = await backupOf(cluster)
    const rename = await edit({ name: 'second' })
    expect(await undo(await stop())).toMatchObject([{ change: 'keep', keepsLink: true }])
    await undo(rename)
    expect(await held()).toMatchObject([{ name: 'first' }])
    await restore(backup)
    expect(await isShared()).toBe(false)
  })

  it('stays shared through the undo of the share or of an earlier rename, and through a restore', async () => {
    const { cluster, edit, share, undo, restore, isShared } = await start(holder)
    const backup = await backupOf(cluster)
    const rename = await edit({ name: 'second' })
    await undo(await share())
    await undo(rename)
    await restore(backup)
    expect(await isShared()).toBe(true)
  })

  it.each(['undo', 'restore'])('comes back from an unpin without its link, by %s', async (how) => {
    const { cluster, share, unpin, undo, restore, held, isShared } = await start(holder)
    await share()
    const backup = await backupOf(cluster)
    const operation = await unpin()
    expect(await (how === 'undo' ? undo(operation) : restore(backup))).toMatchObject([
      { change: 'add', keepsLink: true },
    ])
    expect(await held()).toHaveLength(1)
    expect(await isShared()).toBe(false)
  })

  it('gets its link back in a new cluster, but not once that has stopped it', async () => {
    const lost = await start(holder)
    await lost.share()
    const backup = await backupOf(lost.cluster)
    const { cluster } = await virtualPeer()
    const before = await backupOf(cluster)
    await cluster.pin(pinOf(PUBLIC_BACKUPS.cid))
    await cluster.pin(pinOf(other, { metadata: { [PinKey.savedFrom]: PINSET_BACKUP } }))
    expect(notesOf(await flat(cluster.restore(once(backup), ROOT)))).toEqual([`${cid} is shared again`])
    await until(async () => expect(await cluster.sites.shares?.()).toMatchObject([{ cid }]))
    await flat(cluster.restore(once(before), { ...ROOT, removesOthers: true }))
    expect(await flat(cluster.restore(once(backup), ROOT))).toContainEqual(
      expect.objectContaining({ change: 'add', keepsLink: true }),
    )
  })

  it.each(['has pins', 'has had pins'])('does not get its link back in another cluster that %s', async (past) => {
    const lost = await start(holder)
    await lost.share()
    const { cluster } = await virtualPeer()
    await cluster.pin(pinOf(other))
    if (past === 'has had pins') await cluster.unpin(other)
    expect(await flat(cluster.restore(once(await backupOf(lost.cluster)), ROOT))).toContainEqual(
      expect.objectContaining({ cid, change: 'add', keepsLink: true }),
    )
  })

  it('has its share and its stop in the history', async () => {
    const { operations, share, stop } = await start(holder)
    await share()
    await stop()
    expect((await operations()).map(({ command, isUndone }) => [command, isUndone])).toEqual([
      ['unshare', undefined],
      ['share', undefined],
    ])
  })

  it('keeps its name, life, replication and metadata through a restore, and may gain', async () => {
    const { cluster, edit, restore, held } = await start(holder)
    const one = { replicationFactorMin: 1, replicationFactorMax: 1 }
    await edit({ ...one, expireAt: nanosOf(now() + MINUTE_MS), metadata: { old: '1', both: 'old' } })
    const backup = await backupOf(cluster)
    const more = { replicationFactorMin: 1, replicationFactorMax: 2 }
    await edit({ ...more, name: 'second', expireAt: null, metadata: { old: null, both: 'new' } })
    await restore(backup)
    expect(await restore(backup)).toMatchObject([{ change: 'keep' }])
    await pass(10 * MINUTE_MS)
    expect(await held()).toMatchObject([{ ...more, name: 'second', metadata: { old: '1', both: 'new' } }])
  })

  it("shows its expiry in the administrator's list, until something else holds the CID for longer", async () => {
    const { cluster, edit } = await start(holder)
    const expireAt = nanosOf(Math.ceil(now() / 1_000) * 1_000 + MINUTE_MS)
    await edit({ expireAt })
    expect([await cluster.pinGet(cid), ...(await flat(cluster.pins(0)))]).toMatchObject([{ expireAt }, { expireAt }])
    await (await account(cluster, 'bob')).pin(pinOf(cid))
    expect((await cluster.pinGet(cid)).expireAt).toBeUndefined()
  })

  it('comes back for good by the undo of its expiry', async () => {
    const { operations, edit, undo, held } = await start(holder)
    await edit({ expireAt: nanosOf(now() + MINUTE_MS) })
    await pass(10 * MINUTE_MS)
    expect(await held()).toEqual([])
    await undo((await operations())[0]?.operation ?? '')
    await pass(10 * MINUTE_MS)
    expect(await held()).toMatchObject([{ name: 'first' }])
  })
})

it('a site stays as it is through an undo and a restore, and returns in a new cluster', async () => {
  const { cluster, undo, restore } = await start('a version')
  const without = await backupOf(cluster)
  await cluster.sites.set({ name: 'first' })
  const backup = await backupOf(cluster)
  await flat(cluster.restore(once(without), { removesOthers: true }))
  await cluster.sites.remove({ subdomain: 'first' })
  const [removal] = await cluster.operations()
  for (const steps of [await undo(removal?.operation ?? ''), await restore(backup)])
    expect(steps).toMatchObject([{ change: 'keep', what: 'a site', keepsLink: true }])
  expect(await cluster.sites.list()).toEqual([])
  const next = await virtualPeer()
  expect(notesOf(await flat(next.cluster.restore(once(backup), ROOT)))).toEqual(['site first is back'])
  await until(async () => expect(await next.cluster.sites.list()).toMatchObject([{ subdomain: 'first', cid }]))
})

it('takedowns return in another cluster that has pins, as after an interrupted restore, but sites do not', async () => {
  const lost = await start('a version')
  await lost.cluster.sites.set({ name: 'first' })
  await lost.cluster.takedowns.block(`/ipfs/${cidOf('blocked')}`, { reason: 'abuse' })
  const { cluster, restore } = await start('a version')
  expect(notesOf(await restore(await backupOf(lost.cluster)))).toHaveLength(1)
  expect(await cluster.takedowns.list()).toMatchObject([{ reason: 'abuse' }])
  expect(await cluster.sites.list()).toEqual([])
})

describe.each(['undo', 'restore', 'merge'])('%s of a version whose name a site has', (how) => {
  async function removed() {
    const { cluster, ipfs } = await virtualPeer()
    const page = leaf('page')
    const { stored } = new DagIpfs(ipfs)
    for (const each of [content, page]) stored.set(keyOf(each), blocks.get(`${each}`) as Uint8Array)
    const view = cluster.viewOf('admin', ALL)
    // A merge skips what this cluster has removed.
    const source = how === 'merge' ? await start('a version') : undefined
    const { id } = await view.requests.set({ cid, name: source ? 'unrelated' : 'first' })
    await reaches(view, id, 'pinned')
    const backup = await backupOf(source?.cluster ?? cluster)
    const operation = operationOf(
      await flat(cluster.bulk(ReadableStream.from([{ type: 'unpin', cid, request: id } as const]))),
    )
    await cluster.sites.set({ name: 'first' })
    const options = { ...ROOT, merges: how === 'merge', removesOthers: how === 'restore' }
    return {
      cluster,
      publish: async () => reaches(view, (await view.requests.set({ cid: `${page}`, name: 'first' })).id, 'pinned'),
      versions: async () => (await view.requests.list({})).requests.map((request) => request.cid),
      bringBack: (isDryRun = false) =>
        flat(
          how === 'undo'
            ? cluster.undo(operation, { isDryRun })
            : cluster.restore(once(backup), { ...options, isDryRun }),
        ),
    }
  }

  it('fails until the site is removed', async () => {
    const { cluster, publish, versions, bringBack } = await removed()
    await publish()
    expect(await bringBack()).toContainEqual(
      expect.objectContaining({ cid, code: 'PUBLISH_REFUSED', error: expect.stringContaining('sites rm first') }),
    )
    expect(await versions()).toEqual([`${leaf('page')}`])
    await cluster.sites.remove({ subdomain: 'first' })
    await bringBack()
    expect(await versions()).toContain(cid)
  })

  it('removes a site that has no version, and says so', async () => {
    const { cluster, versions, bringBack } = await removed()
    const notes = [expect.stringContaining('sites add first')]
    expect(notesOf(await bringBack(true))).toEqual(notes)
    expect(await cluster.sites.list()).toHaveLength(1)
    expect(notesOf(await bringBack())).toEqual(notes)
    expect([await versions(), await cluster.sites.list()]).toEqual([[cid], []])
  })
})
