import { ALL, account, cidsOf, ROOT, reaches } from '@cluster/account-service/harness'
import { linksOf } from '@cluster/connector-kit'
import { ADMIN_ACCOUNT, pinOf, requestersOf } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import type { FakeIpfs } from '@cluster/testkit'
import { addOptions, cidOf, collect, flat, once } from '@cluster/testkit'
import { now, pass, until } from '@cluster/testkit/harness'
import * as CarBufferWriter from '@ipld/car/buffer-writer'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { sha256 } from 'multiformats/hashes/sha2'
import { expect, it, vi } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const dagOf = (text: string): string => CID.createV1(dagPb.code, parseCid(cidOf(text)).multihash).toString()
const cid = dagOf('shared')

/** Blocks the reads of some CIDs until the returned function is called. */
function blockReads(ipfs: FakeIpfs, cids: readonly string[]): () => void {
  const { promise, resolve } = Promise.withResolvers<void>()
  const read = ipfs.readBack.bind(ipfs)
  vi.spyOn(ipfs, 'readBack').mockImplementation(async (pin, options) => {
    if (cids.includes(pin.cid)) await unlessAborted(promise, options?.signal)
    return read(pin, options)
  })
  return resolve
}

it('a request waits for a read of its content, even if its account has no quota yet', async () => {
  const { cluster, ipfs } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  ipfs.blocks.set(cid, dagPb.encode({ Links: [] }))
  const release = blockReads(ipfs, [cid])
  const { id } = await alice.requests.create({ cid })
  await reaches(alice, id, 'pinning')
  release()
  await reaches(alice, id, 'pinned')
})

it.each([500, 900, 3_000, 5_000])('a read of %i ms is confirmed within a share of that time', async (ms) => {
  const { cluster, ipfs } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  ipfs.blocks.set(cid, dagPb.encode({ Links: [] }))
  const release = blockReads(ipfs, [cid])
  const { id } = await alice.requests.create({ cid })
  await pass(ms)
  release()
  const releasedAt = now()
  await reaches(alice, id, 'pinned')
  expect(now() - releasedAt).toBeLessThanOrEqual(100 + ms / 5)
})

it("one account's long reads delay neither another account nor its own small pins", async () => {
  const { cluster, ipfs } = await virtualPeer()
  const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
  const large = Array.from({ length: 40 }, (_, n) => dagOf(`large ${n}`))
  blockReads(ipfs, large)
  await Promise.all(large.map((cid) => alice.requests.create({ cid })))
  await until(async () => expect((await alice.requests.account()).usage.pinning).toBe(40))
  const small = dagOf('small')
  ipfs.blocks.set(small, dagPb.encode({ Links: [] }))
  await reaches(alice, (await alice.requests.create({ cid: small })).id, 'pinned')
  await reaches(bob, (await bob.requests.create({ cid })).id, 'pinned')
})

it("an administrator's named pins and restores do not wait for a read", async () => {
  const [old, { cluster, ipfs }] = [await virtualPeer(), await virtualPeer()]
  const { id } = await (await account(old.cluster, 'alice')).requests.create({ cid })
  ipfs.blocks.set(cid, dagPb.encode({ Links: [] }))
  blockReads(ipfs, [cid])
  await flat(cluster.restore(once(await backupOf(old.cluster)), ROOT))
  await reaches(cluster.viewOf('alice', ALL), id, 'pinned')
  const admin = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  await reaches(admin, (await admin.requests.set({ cid, name: 'site' })).id, 'pinned')
})

it('a request is not confirmed by a pin whose only block is lost', async () => {
  const { cluster, ipfs } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  const block = cidOf('lost')
  await cluster.pin(pinOf(block))
  await until(() => ipfs.pinned.has(block))
  ipfs.lost.add(block)
  await reaches(alice, (await alice.requests.create({ cid: block })).id, 'failed')
})

it.each([dagPb.code, 0x90])(
  'undecodable content with codec %i is released, so that it cannot block garbage collection',
  async (code) => {
    const { cluster, ipfs } = await virtualPeer()
    const alice = await account(cluster, 'alice')
    const invalid = CID.createV1(code, parseCid(cid).multihash)
    Object.assign(ipfs, { isEmbedded: true })
    vi.spyOn(ipfs, 'pin').mockImplementation(async () => void linksOf(invalid, Buffer.from('invalid')))
    const { id } = await alice.requests.create({ cid: invalid.toString() })
    await until(async () => expect((await alice.requests.get(id)).error).toContain('a block is invalid'))
    expect([await cidsOf(cluster), (await cluster.repoGc())[0]?.error]).toEqual([[], ''])
  },
)

it.each([{}, { bytes: 100 }])('content that only IPFS can decode is released with the quota %j', async (quota) => {
  const { cluster, ipfs } = await virtualPeer()
  const alice = await account(cluster, 'alice', quota)
  vi.spyOn(ipfs, 'readBack').mockResolvedValue({
    blocks: 1,
    bytes: 1,
    repaired: 0,
    bad: 0,
    why: '',
    notChecked: 'codec',
  })
  const admin = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  await reaches(admin, (await admin.requests.set({ cid, name: 'kept' })).id, 'pinned')
  const { id } = await alice.requests.create({ cid })
  await until(async () => expect((await alice.requests.get(id)).error).toContain('a block is invalid'))
  expect(requestersOf(await cluster.pinGet(cid))).toEqual([ADMIN_ACCOUNT])
})

it.each(['stored', 'inline'])('a CAR file with an undecodable %s block is refused at once', async (kind) => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  const inline = CID.createV1(dagPb.code, identity.digest(Buffer.from('invalid'.repeat(20))))
  const bytes = kind === 'inline' ? dagPb.encode({ Links: [{ Hash: inline }] }) : inline.multihash.digest
  const root = CID.createV1(dagPb.code, await sha256.digest(bytes))
  const car = CarBufferWriter.createWriter(new ArrayBuffer(400), { roots: [root] })
    .write({ cid: root, bytes })
    .close()
  const adding = collect(alice.addCar(once(car), addOptions({ format: 'car' })))
  await expect(adding).rejects.toThrow(`block ${kind === 'inline' ? inline : root} cannot be decoded`)
  expect(await cidsOf(alice)).toEqual([])
})

it('undecodable content that another IPFS node has pinned before is not released', async () => {
  const [old, { cluster, ipfs }] = [await virtualPeer(), await virtualPeer()]
  const alice = await account(old.cluster, 'alice')
  const { id } = await alice.requests.create({ cid })
  await reaches(alice, id, 'pinned')
  Object.assign(ipfs, { isEmbedded: true })
  vi.spyOn(ipfs, 'pin').mockImplementation(async () => void linksOf(parseCid(cid), Buffer.from('invalid')))
  await flat(cluster.restore(once(await backupOf(old.cluster)), ROOT))
  await reaches(cluster.viewOf('alice', ALL), id, 'failed')
  expect(await cidsOf(cluster)).toEqual([cid])
})

it('the root is not read for a quota while it is being repaired', async () => {
  const { cluster, ipfs, internals } = await virtualPeer()
  const alice = await account(cluster, 'alice', { bytes: 100 })
  ipfs.blocks.set(cid, dagPb.encode({ Data: Uint8Array.of(1), Links: [] }))
  vi.spyOn(ipfs, 'readBack').mockResolvedValue({ blocks: 0, bytes: 0, repaired: 0, bad: 1, why: 'corrupt' })
  await reaches(alice, (await alice.requests.create({ cid })).id, 'failed')
  const answers = [await internals.ownHoldings.progress({ cid, mode: 'recursive', size: 'bound' }, {})]
  expect(answers).toEqual([{ status: expect.any(String) }])
})
