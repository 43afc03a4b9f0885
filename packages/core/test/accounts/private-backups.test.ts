import { ALL, account, cidsOf } from '@cluster/account-service/harness'
import {
  type Operations,
  type PartialAddOptions,
  PINSET_BACKUP,
  PinKey,
  PUBLIC_BACKUPS,
  pinOf,
} from '@cluster/interface'
import { addOptions, FakeIpfs, flat, once } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const SAVED = { metadata: { [PinKey.savedFrom]: 'laptop:/docs' } }
const REFUSED = { code: 'BACKUPS_EXPOSED' }
const ACCEPTANCE = pinOf(PUBLIC_BACKUPS.cid)

async function add(api: Operations, text: string, options: PartialAddOptions): Promise<string> {
  const sources = ReadableStream.from([{ type: 'file' as const, path: 'file', content: once(text) }])
  const outputs = await run(Array.fromAsync(api.add(sources, addOptions({ name: 'docs', ...options }))))
  return outputs.at(-1)?.cid ?? ''
}
const save = (api: Operations, text = 'diary') => add(api, text, { keep: 3, ...SAVED })

async function publicPeer() {
  const ipfs = Object.assign(new FakeIpfs(), { refusesStrangers: false })
  return { cluster: (await virtualPeer({ ipfs })).cluster, ipfs }
}

it.each([
  ['a version', { keep: 3, ...SAVED }],
  ['a pinned backup of the pinset', { metadata: { [PinKey.savedFrom]: PINSET_BACKUP } }],
])('%s is refused before a node that serves strangers gets a block', async (_, options) => {
  const { cluster, ipfs } = await publicPeer()
  await expect(add(cluster, 'diary', options)).rejects.toThrow(/strangers could read it.*public-backups allow/)
  expect([ipfs.blocks.size, await cidsOf(cluster)]).toEqual([0, []])
})

it('other uploads and versions stay public', async () => {
  const { cluster } = await publicPeer()
  const cids = [await add(cluster, 'plain', {}), await add(cluster, 'site', { keep: 3 })]
  expect(await cidsOf(cluster)).toEqual(cids.sort())
})

it('an account can neither save there, nor accept that, nor learn the names of the peers', async () => {
  const { cluster, ipfs } = await publicPeer()
  const alice = await run(account(cluster, 'alice'))
  await run(alice.pin(ACCEPTANCE))
  await expect(save(alice)).rejects.toThrow('an IPFS node of this cluster may serve strangers. Fix: ask its operator')
  await expect(save(cluster)).rejects.toMatchObject(REFUSED)
  expect(ipfs.blocks.size).toBe(0)
  await run(cluster.pin(ACCEPTANCE))
  expect(await cidsOf(alice)).toEqual([PUBLIC_BACKUPS.cid])
  expect(await cidsOf(alice)).not.toContain(await save(cluster))
  expect(await save(alice).then(async (cid) => (await cidsOf(alice)).includes(cid))).toBe(true)
})

it('once the acceptance is withdrawn, backups can be rolled back, but get no new content', async () => {
  const { cluster, ipfs } = await publicPeer()
  await run(cluster.pin(ACCEPTANCE))
  const [first, ifCurrent] = [await save(cluster, 'first'), await save(cluster, 'second')]
  await run(cluster.unpin(PUBLIC_BACKUPS.cid))
  const stored = ipfs.blocks.size
  await expect(save(cluster, 'third')).rejects.toMatchObject(REFUSED)
  await expect(add(cluster, 'edited', { keep: 'inherit', ifCurrent })).rejects.toMatchObject(REFUSED)
  expect(ipfs.blocks.size).toBe(stored)
  await run(cluster.viewOf('admin', ALL).requests.set({ name: 'docs', cid: first }))
  expect(await cluster.resolveName('docs')).toMatchObject({ cid: first })
})

it('neither a restore nor a version by CID makes such a node fetch a backup', async () => {
  const { cluster: origin } = await virtualPeer()
  const cid = await save(origin)
  const backup = await run(backupOf(origin))
  const { cluster } = await publicPeer()
  const set = cluster.viewOf('admin', ALL).requests.set({ name: 'docs', cid, ...SAVED })
  await expect(run(set)).rejects.toMatchObject(REFUSED)
  await expect(run(Array.fromAsync(cluster.restore(once(backup))))).rejects.toMatchObject(REFUSED)
  expect(await cidsOf(cluster)).toEqual([])
})

it.each([false, true])('a restore leaves out a pinned backup of the pinset there (merge: %s)', async (merges) => {
  const { cluster: origin } = await virtualPeer()
  const plain = await add(origin, 'plain', {})
  const cid = await add(origin, 'pins', { metadata: { [PinKey.savedFrom]: PINSET_BACKUP } })
  const backup = await run(backupOf(origin))
  const { cluster } = await publicPeer()
  const results = await run(flat(cluster.restore(once(backup), { merges })))
  expect(results.find((result) => result.cid === cid)).toMatchObject(REFUSED)
  expect(await cidsOf(cluster)).toEqual([plain])
})

it.each(['undo', 'restore'])('%s does not bring a withdrawn acceptance back', async (command) => {
  const { cluster } = await publicPeer()
  await run(cluster.pin(ACCEPTANCE))
  const backup = await run(backupOf(cluster))
  await run(cluster.unpin(PUBLIC_BACKUPS.cid))
  const [removal] = await run(flat(cluster.history({})))
  await run(flat(command === 'undo' ? cluster.undo(removal?.operation ?? '') : cluster.restore(once(backup))))
  await expect(save(cluster)).rejects.toMatchObject(REFUSED)
})
