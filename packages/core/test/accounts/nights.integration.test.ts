import { join } from 'node:path'
import { AccountStore } from '@cluster/account-service'
import { account, accountAtFormat3, VersionComparer } from '@cluster/account-service/harness'
import { createImporter } from '@cluster/importer'
import { type AccountView, type Block, PinKey, type Quota, type UploadPart } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { node, rawBlock } from '@cluster/ipfs-connector/testing'
import { addOptions, eventually, file, flat, upload } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'
import { reaches } from './support.ts'

const FILES = 300
const FOLDER_BYTES = FILES * 2_000
const LOG_BYTES = 10_000

/** The root comes last. */
async function blocksOf(night: number, more = ''): Promise<Block[]> {
  const photos = Array.from({ length: FILES }, (_, i) =>
    file(`docs/photos/${Math.floor(i / 30)}/${i}`, `photo ${i}`.padEnd(2_000)),
  )
  const blocks: Block[] = []
  const sources = upload(file('docs/log', `log ${night}`.padEnd(LOG_BYTES) + more), ...photos)
  await createImporter({ cidVersion: 1, rawLeaves: true })(sources, {
    put: async (cid, data) => void blocks.push({ cid: cid.toString(), data }),
    async emit() {},
  })
  return blocks
}

/** Sends what `sent` lacks, like `save`, and waits until the version is pinned. */
async function save(view: AccountView, blocks: readonly Block[], sent: Set<string>, more = {}) {
  const root = blocks.at(-1)?.cid ?? ''
  async function* parts(): AsyncGenerator<UploadPart> {
    yield { type: 'start', key: 'key' }
    for (const block of blocks)
      yield sent.has(block.cid) && block.cid !== root
        ? { type: 'skipped', bytes: block.data.length }
        : { type: 'block', ...block }
    yield { type: 'end', roots: [root] }
  }
  const options = addOptions({ name: 'docs', keep: 100, ...more })
  await Array.fromAsync(view.addBlocks?.(parts(), options) ?? [])
  for (const { cid } of blocks) sent.add(cid)
  const { id = '' } = (await view.requests.list({ cids: [root] })).requests[0] ?? {}
  return id
}

const errorsOf = (results: readonly { error: string }[]) => results.flatMap(({ error }) => error || [])

async function start(quota: Quota, { isFormat3 = false } = {}) {
  const peer = await LibraryPeer.create()
  const config = { routers: [], bootstrap: [], listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }
  const embedded = () =>
    new EmbeddedConnector({ config: embeddedConfig.parse({ ...config, folder: join(peer.folder, 'ipfs') }) })
  const ipfs = embedded()
  const { cluster } = await peer.start({ ipfs })
  if (isFormat3) await accountAtFormat3(peer.running, 'first')
  const alice = await account(cluster, 'alice', quota)
  const sent = new Set<string>()
  const [gets, readBacks] = [vi.spyOn(ipfs, 'blockGet'), vi.spyOn(ipfs, 'readBack')]
  return {
    async finalize() {
      await peer.stop()
      await (await peer.start({ ipfs: embedded() })).cluster.accounts.finalizeUpgrade()
    },
    alice,
    sent,
    /** Newest first. */
    versions: async (name: string) =>
      (await alice.requests.list({})).requests.filter((request) => request.name === name).map(({ cid }) => cid),
    /** Returns the errors. */
    rename: async (from: string, name: string) => errorsOf(await flat(alice.editPins?.({ names: [from] }, { name }))),
    undo: async (operation = '') => errorsOf(await flat(alice.undo?.(operation))),
    latest: async () => (await alice.operations?.())?.[0]?.operation,
    /** Removes versions in one operation, and returns its ID. */
    async remove(versions: readonly { id: string; cid: string }[]) {
      async function* lines() {
        yield* versions.map(({ id, cid }) => ({ type: 'unpin', cid, request: id }) as const)
      }
      return (await flat(alice.bulk?.(lines())))[0]?.operation
    },
    setQuota: (change: Quota) => cluster.accounts.setQuota('alice', change),
    bytes: async () => (await peer.running.cluster.accounts.get('alice')).usage.bytes,
    /** Returns the request, and how much the peer has read for it. */
    async night(n: number) {
      const blocks = await blocksOf(n)
      gets.mockClear()
      readBacks.mockClear()
      const id = await save(alice, blocks, sent)
      await reaches(alice, id, 'pinned')
      const wholeReads = readBacks.mock.calls.filter(([, options]) => options?.isWhole).length
      return { ...(await alice.requests.get(id)), blocks: gets.mock.calls.length, wholeReads }
    },
  }
}

it.each([
  ['format 3 without a quota', {}, true],
  ['format 3 with a quota', { bytes: 10 * FOLDER_BYTES }, true],
  ['format 5 with a quota', { bytes: 2 * FOLDER_BYTES }, false],
])('at %s, a night of an account reads only its changes', async (_, quota, isFormat3) => {
  const { night } = await start(quota, { isFormat3 })
  const { size } = await night(0)
  expect(size).toBeGreaterThan(FOLDER_BYTES + LOG_BYTES)
  for (const n of [1, 2]) {
    const read = await night(n)
    expect(read).toMatchObject({ size, wholeReads: 0 })
    expect(read.blocks).toBeLessThan(10)
  }
})

it('a holder that cannot compare versions reads all blocks', async () => {
  const { night } = await start({ bytes: 10 * FOLDER_BYTES }, { isFormat3: true })
  const { size } = await night(0)
  using _ = vi.spyOn(VersionComparer.prototype, 'answer').mockResolvedValue({})
  expect(await night(1)).toMatchObject({ size, wholeReads: 1 })
})

it('a version that declares false sizes is charged its real ones, and vouches for no later version', async () => {
  const { alice, night, sent, bytes } = await start({ bytes: 10 * FOLDER_BYTES })
  await night(0)
  const before = await bytes()
  const video = rawBlock('video'.padEnd(50_000))
  // A link of `node` declares only the size of the block that it names.
  const hidden = node({ video }, 1)
  for (const text of ['first', 'second']) {
    const note = rawBlock(text)
    const id = await save(alice, [video, hidden, note, node({ hidden, note }, 1)], sent)
    await reaches(alice, id, 'pinned')
    expect((await alice.requests.get(id)).size).toBeGreaterThan(50_000)
    expect(await bytes()).toBeGreaterThan(before + 50_000)
  }
})

it('a quota below twice the folder holds its nights, refuses what is too large, and gets removed nights back', async () => {
  const { alice, night, sent, bytes } = await start({ bytes: 1.3 * FOLDER_BYTES })
  const nights = [await night(0)]
  const first = await bytes()
  for (let n = 1; n < 6; n++) nights.push(await night(n))
  const perNight = ((await bytes()) - first) / 5
  expect(perNight).toBeGreaterThan(LOG_BYTES)
  expect(perNight).toBeLessThan(LOG_BYTES + 200)
  await expect(save(alice, await blocksOf(6, 'x'.repeat(200_000)), sent)).rejects.toMatchObject({
    code: 'QUOTA_EXCEEDED',
    data: { quota: 'bytes' },
  })
  for (const n of [2, 3, 0]) await alice.requests.remove(nights[n]?.id ?? '')
  await eventually(async () => expect(await bytes()).toBe(first + 2 * perNight))
})

it('the night after an emptied folder needs room only for its changes', async () => {
  const { alice, night, sent, bytes } = await start({ bytes: 1.3 * FOLDER_BYTES })
  await night(0)
  const note = rawBlock('nothing is mounted')
  await reaches(alice, await save(alice, [note, node({ note }, 1)], sent), 'pinned')
  await night(2)
  expect(await bytes()).toBeLessThan(1.1 * FOLDER_BYTES)
})

it('before the switch a refusal names it, and afterwards the stored versions count once', async () => {
  const { finalize, night, bytes } = await start({ bytes: 3.5 * FOLDER_BYTES }, { isFormat3: true })
  for (const n of [0, 1, 2]) await night(n)
  await expect(night(3)).rejects.toThrow('ipfs-cluster-ctl finalize-upgrade')
  await finalize()
  await eventually(async () => expect(await bytes()).toBeLessThan(1.1 * FOLDER_BYTES))
  expect(await bytes()).toBeGreaterThan(FOLDER_BYTES + 3 * LOG_BYTES)
})

async function withNights(quota: Quota, options = {}) {
  const started = await start(quota, options)
  const nights = []
  for (let n = 0; n < 4; n++) nights.push(await started.night(n))
  return { ...started, nights, cids: await started.versions('docs'), used: await started.bytes() }
}

it.each([
  ['bytes', { bytes: 1.3 * FOLDER_BYTES }, false],
  ['pins', { pins: 4 }, false],
  ['bytes at format 3', { bytes: 4.5 * FOLDER_BYTES }, true],
])('a rename and its undo need no room in a quota of %s', async (_, quota, isFormat3) => {
  const { rename, undo, latest, versions, bytes, cids, used } = await withNights(quota, { isFormat3 })
  expect(await rename('docs', 'papers')).toEqual([])
  expect([await versions('docs'), await versions('papers')]).toEqual([[], cids])
  await eventually(async () => expect(await bytes()).toBe(used))
  expect(await undo(await latest())).toEqual([])
  expect([await versions('docs'), await versions('papers')]).toEqual([cids, []])
  await eventually(async () => expect(await bytes()).toBe(used))
})

it.each([0, 2])('a rename that has stopped after %i versions can be repeated, but not multiplied', async (moved) => {
  const { rename, versions, cids } = await withNights({ pins: 4 })
  const { commitAll } = AccountStore.prototype
  using spy = vi.spyOn(AccountStore.prototype, 'commitAll')
  spy.mockImplementation(async function (this: AccountStore, commands, options) {
    if (commands[0]?.type !== 'remove') return commitAll.call(this, commands, options)
    await commitAll.call(this, commands.slice(0, 2 * moved), options)
    throw new Error('the leader is gone')
  })
  await expect(rename('docs', 'papers')).rejects.toThrow('the leader is gone')
  spy.mockRestore()
  expect([await versions('docs'), await versions('papers')]).toEqual([cids.slice(0, 4 - moved), cids])
  await rename('docs', 'copies')
  expect(await versions('copies')).toEqual([])
  expect(await rename('docs', 'papers')).toEqual([])
  expect([await versions('docs'), await versions('papers')]).toEqual([[], cids])
})

it.each([[[0, 1, 2, 3]], [[0]], [[2]], [[3]]])('an account can undo the removal of the nights %j', async (gone) => {
  const { remove, undo, versions, bytes, nights, cids, used } = await withNights({ bytes: 1.3 * FOLDER_BYTES })
  expect(await undo(await remove(nights.filter((_, n) => gone.includes(n))))).toEqual([])
  expect(await versions('docs')).toEqual(cids)
  await eventually(async () => expect(await bytes()).toBe(used))
})

it.each([{ pins: 2 }, { bytes: FOLDER_BYTES + 4.5 * LOG_BYTES }])(
  'an undo with room for %j brings back the newest versions',
  async (quota) => {
    const { remove, undo, versions, setQuota, nights, cids } = await withNights({})
    const operation = await remove(nights)
    await setQuota(quota)
    expect(await undo(operation)).toHaveLength(2)
    expect(await versions('docs')).toEqual(cids.slice(0, 2))
  },
)

it('an undo without room for the newest version brings back no older one', async () => {
  const { alice, sent, night, remove, undo, versions, setQuota } = await start({})
  const note = rawBlock('small')
  const id = await save(alice, [note, node({ note }, 1)], sent)
  await reaches(alice, id, 'pinned')
  const operation = await remove([await alice.requests.get(id), await night(1)])
  await setQuota({ bytes: FOLDER_BYTES / 2 })
  expect(await undo(operation)).toHaveLength(2)
  expect(await versions('docs')).toEqual([])
})

it.each([{ bytes: 7_500 }, { pins: 7 }])('a backup that has outgrown %j is told what helps', async (quota) => {
  const { alice, sent } = await start(quota)
  const metadata = { [PinKey.savedFrom]: 'laptop:/dump', [PinKey.retention]: '7' }
  const night = async (n: number, keep: string | number) =>
    reaches(alice, await save(alice, [rawBlock(`${n}`.padEnd(1_000))], sent, { keep, metadata }), 'pinned')
  for (let n = 0; n < 7; n++) await night(n, '7,7d')
  await expect(night(7, 'inherit')).rejects.toThrow(/one more version.*save --keep 7.*unpin.*pin rm "docs" --cid/)
  for (const n of [7, 8]) await night(n, 7)
})
