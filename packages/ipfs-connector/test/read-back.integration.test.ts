import { readFile, writeFile } from 'node:fs/promises'
import { hasKnownHash, isDataOf, linksOf, multihashOf } from '@cluster/connector-kit'
import { type Block, IpfsPinStatus, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { FakeKubo } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagJson from '@ipld/dag-json'
import { blake2b } from '@noble/hashes/blake2.js'
import { blake3 } from '@noble/hashes/blake3.js'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { describe, expect, it, onTestFinished } from 'vitest'
import { blockOf, CODECS, copiesFrom, gitHashOf, gitObject, joseOver } from './dag-content.ts'
import { startNode, tempFolder } from './nodes.ts'

const hashed = (code: number, digest: Uint8Array, data: Uint8Array, codec = CODECS.raw): Block => ({
  cid: CID.createV1(codec, Digest.create(code, digest)).toString(),
  data,
})
const DATA = Buffer.from('some bytes')
const whole = { isWhole: true }

async function kuboWith(...blocks: Block[]) {
  const fake = await FakeKubo.start()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: fake.api }) })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  for (const { cid, data } of blocks) fake.repo.put(CID.parse(cid), data)
  return { fake, kubo }
}
const kuboError = (Message: string) => ({ type: 'answer', status: 500, body: JSON.stringify({ Message }) }) as const

describe('unverifiable content is reported as neither intact nor corrupt', () => {
  it.each([
    ['an unknown codec', blockOf(CODECS.ethBlock, DATA), 'codec 0x90 is not supported'],
    ['an unknown hash function', hashed(0x1012, new Uint8Array(32), DATA), 'function 0x1012 with 32 bytes'],
    ['a digest that is too short', hashed(0x1e, blake3(DATA, { dkLen: 8 }), DATA), 'function 0x1e with 8 bytes'],
    ['dag-cbor that is not canonical', blockOf(dagCbor.code, Uint8Array.of(0x18, 1)), 'cannot be decoded'],
    ['an identity CID of an unknown codec', hashed(0, DATA, DATA, CODECS.ethBlock), 'codec 0x90'],
  ])('%s', async (_, block, why) => {
    const root = node({ block })
    const { kubo } = await kuboWith(block, root)
    for (const isWhole of [true, false]) {
      const found = await kubo.readBack(pinOf(root.cid), { isWhole })
      expect(found).toMatchObject({ bad: 0, notChecked: expect.stringContaining(why) })
    }
  })

  it('still verifies the bytes of an unknown codec, which is enough for a direct pin', async () => {
    const block = blockOf(CODECS.ethBlock, DATA)
    const { fake, kubo } = await kuboWith(block)
    const direct = { cid: block.cid, maxDepth: 0 }
    expect(await kubo.readBack(direct, whole)).toEqual({
      blocks: 1,
      bytes: 10,
      repaired: 0,
      bad: 0,
      why: '',
    })
    fake.repo.damage(block.cid)
    expect(await kubo.readBack(direct, whole)).toMatchObject({ bad: 1, hasCorruptBlock: true })
  })
})

it('follows the links in an identity CID', async () => {
  const leaf = rawBlock('below an identity CID')
  const data = dagCbor.encode([CID.parse(leaf.cid)])
  const { kubo } = await kuboWith()
  const found = await kubo.readBack(pinOf(hashed(0, data, data, dagCbor.code).cid), whole)
  expect(found).toMatchObject({ bad: 1, why: `block ${leaf.cid} is missing` })
  expect(found).not.toHaveProperty('hasCorruptBlock')
})

describe('a repair in Kubo', () => {
  it('stores all corrupt leaves in one request, without removing or unpinning anything', async () => {
    const { root, blocks, leaves } = tree('many', 200)
    const { fake, kubo } = await kuboWith(...blocks)
    for (const { cid } of leaves) fake.repo.damage(cid)
    const found = await kubo.readBack(pinOf(root), { ...whole, copiesOf: copiesFrom(blocks) })
    expect(found).toMatchObject({ repaired: 200, bad: 0 })
    expect(Object.fromEntries(fake.counts)).toEqual({ 'block/get': 401, 'config/show': 1, 'dag/import': 1 })
  })

  it('stores a parent before reading its children, which are collectable until then', async () => {
    const { root, blocks } = tree('parent first')
    const { fake, kubo } = await kuboWith(...blocks)
    fake.repo.damage(root)
    await kubo.readBack(pinOf(root), { ...whole, copiesOf: copiesFrom(blocks) })
    expect(fake.calls.slice(0, 2).map((call) => call.split('?')[0])).toEqual(['block/get', 'dag/import'])
  })

  it('replaces a block that the disk cannot read', async () => {
    const block = rawBlock('bad sector')
    const { fake, kubo } = await kuboWith(block)
    fake.fail('block/get', kuboError('read /ipfs/blocks/AB/CIQAB.data: input/output error'), 2)
    expect(await kubo.readBack(pinOf(block.cid))).toMatchObject({
      bad: 1,
      why: expect.stringContaining('input/output'),
    })
    expect(await kubo.readBack(pinOf(block.cid), { copiesOf: copiesFrom([block]) })).toMatchObject({
      repaired: 1,
      bad: 0,
    })
  })

  it('explains the fix if the copy cannot be stored', async () => {
    const block = rawBlock('read-only')
    const { fake, kubo } = await kuboWith(block)
    fake.repo.damage(block.cid)
    fake.fail('dag/import', kuboError('read-only file system'))
    const { bad, repaired, why } = await kubo.readBack(pinOf(block.cid), { copiesOf: copiesFrom([block]) })
    expect({ bad, repaired }).toEqual({ bad: 1, repaired: 0 })
    expect(why).toMatch(/read-only file system.*is writable/)
  })

  it.each([
    ['0.32.1', 'before release 0.33', 1],
    ['0.43.1', 'Kubo did not overwrite it', 4],
  ])('gives up and names the file if Kubo %s keeps the corrupt block', async (version, reason, writes) => {
    const block = rawBlock('kept')
    const { fake, kubo } = await kuboWith(block)
    Object.assign(fake, { version, config: { Datastore: { BlockKeyCacheSize: 1 } } })
    fake.repo.damage(block.cid)
    fake.fail('dag/import', { type: 'answer', status: 200, body: '{"Stats":{"BlockCount":1}}\n' })
    fake.fail('refs', { type: 'answer', status: 200, body: '' })
    const { bad, why } = await kubo.readBack(pinOf(block.cid), { copiesOf: copiesFrom([block]) })
    expect(bad).toBe(1)
    expect(why).toMatch(new RegExp(`${reason}.*delete blocks/\\w\\w/CIQ\\w+\\.data`))
    expect(fake.counts.get('dag/import')).toBe(writes)
  })
})

describe('the embedded node', () => {
  it('fetches, pins and keeps the less common formats that Kubo supports', async () => {
    const leaves = [
      hashed(0xb214, blake2b(DATA, { dkLen: 20 }), DATA),
      hashed(0x1e, blake3(DATA, { dkLen: 64 }), DATA),
      blockOf(CODECS.cbor, dagCbor.encode({ plain: true })),
      blockOf(CODECS.dagJson, Buffer.from('{"routes":{"/":"index.html","/about":"about.html"}}')),
    ]
    const folder = node(Object.fromEntries(leaves.entries()))
    const root = joseOver(folder)
    const [source, target] = [await startNode(await tempFolder()), await startNode(await tempFolder())]
    await source.blockPut(stream([...leaves, folder, root]))
    await target.connectSwarms((await source.id()).addresses)
    await target.pin(pinOf(root.cid))
    expect(await Array.fromAsync(target.repoGc())).toEqual([])
    expect(await target.pinLsCid(pinOf(root.cid))).toBe(IpfsPinStatus.recursive)
    const found = await target.readBack(pinOf(root.cid), whole)
    expect(found).toEqual({ blocks: 6, bytes: expect.any(Number), repaired: 0, bad: 0, why: '' })
  })

  it('replaces a truncated root and a zeroed leaf although its repository is full', async () => {
    const folder = await tempFolder()
    const leaf = rawBlock('leaf')
    const root = node({ leaf })
    const config = { storage_max: `${leaf.data.length + root.data.length}B` }
    const before = await startNode(folder, config)
    await before.blockPut(stream([leaf, root]))
    await before.pin(pinOf(root.cid))
    await before.stop()
    const pack = `${folder}/repo/packs/00000001.pack`
    const bytes = await readFile(pack)
    const at = bytes.indexOf(leaf.data)
    await writeFile(pack, bytes.fill(0, at, at + leaf.data.length).subarray(0, -10))

    const after = await startNode(folder, config)
    const found = await after.readBack(pinOf(root.cid), { ...whole, copiesOf: copiesFrom([leaf, root]) })
    expect(found).toMatchObject({ repaired: 2, bad: 0 })
    expect(await after.readBack(pinOf(root.cid), whole)).toMatchObject({ blocks: 2, bad: 0 })
  })
})

describe('links', () => {
  const cids = fc.string().map((text) => CID.parse(rawBlock(text).cid))
  /**
   * Generates random values, each paired with the CIDs that it links to. A generated map may have the same keys as a
   * CID object.
   */
  const { value: values } = fc.letrec<{ value: [unknown, CID[]] }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(fc.integer(), fc.string(), fc.constant(null), fc.uint8Array()).map((it): [unknown, CID[]] => [it, []]),
      cids.map((cid): [unknown, CID[]] => [cid, [cid]]),
      fc
        .array(tie('value'), { maxLength: 4 })
        .map((all): [unknown, CID[]] => [all.map(([it]) => it), all.flatMap(([, links]) => links)]),
      fc
        .tuple(tie('value'), tie('value'))
        .map(([[a, left], [b, right]]): [unknown, CID[]] => [{ code: a, version: b }, [...left, ...right]]),
    ),
  }))
  const found = (codec: number, data: Uint8Array) => linksOf(CID.parse(blockOf(codec, data).cid), data).map(String)

  it.each([dagCbor, dagJson])('in $name survive a round trip', async ({ code, encode }) => {
    await fc.assert(
      fc.property(values, ([value, links]) => void expect(found(code, encode(value))).toEqual(links.map(String))),
    )
  })

  it('in dag-json exclude maps with keys other than "/"', async () => {
    const keys = fc.string().filter((key) => key !== '/')
    await fc.assert(
      fc.property(fc.oneof(fc.string(), cids.map(String)), keys, cids, (text, key, link) => {
        const data = Buffer.from(JSON.stringify({ '/': text, [key]: { '/': String(link) } }))
        expect(found(CODECS.dagJson, data)).toEqual([String(link)])
      }),
    )
  })

  it('in dag-jose are the payload of a signature; an encrypted message has none', async () => {
    await fc.assert(
      fc.property(cids, (cid) => {
        expect(found(CODECS.dagJose, joseOver({ cid: String(cid), data: DATA }).data)).toEqual([String(cid)])
        expect(found(CODECS.dagJose, dagCbor.encode({ ciphertext: cid.bytes }))).toEqual([])
      }),
    )
  })

  it('in a Git tree are its entries, and a truncated entry is rejected', async () => {
    const names = fc.array(fc.string({ unit: 'grapheme', minLength: 1 }), { minLength: 1 })
    await fc.assert(
      fc.property(names, fc.integer({ min: 1, max: 28 }), (files, cut) => {
        const entries = files.flatMap((name) => [`100644 ${name}\0`, gitHashOf(gitObject('blob', name))])
        const { data } = gitObject('tree', ...entries)
        expect(found(CODECS.gitRaw, data).sort()).toEqual(files.map((name) => gitObject('blob', name).cid).sort())
        expect(() => found(CODECS.gitRaw, data.subarray(0, -cut))).toThrow('cannot be decoded')
      }),
    )
  })

  it('in arbitrary bytes are either decoded or rejected with IPFS_FAILED', async () => {
    const codecs = fc.constantFrom(0x70, dagCbor.code, CODECS.dagJson, CODECS.dagJose, CODECS.gitRaw)
    await fc.assert(
      fc.property(codecs, fc.uint8Array(), (codec, data) => {
        try {
          found(codec, data)
        } catch (err) {
          expect(err).toMatchObject({ code: 'IPFS_REJECTED' })
        }
      }),
    )
  })
})

it('any hash function and length either detects corruption or is known to be unverifiable', async () => {
  const codes = fc.oneof(
    fc.integer({ min: 0x11, max: 0x1e }),
    fc.constant(0x56),
    fc.integer({ min: 0xb200, max: 0xb261 }),
  )
  await fc.assert(
    fc.property(codes, fc.oneof(fc.nat(140), fc.constant(20)), fc.uint8Array(), (code, size, data) => {
      const multihash = multihashOf(data, code, size)
      const cid = CID.createV1(CODECS.raw, multihash ?? Digest.create(code, new Uint8Array(size)))
      expect(hasKnownHash(cid)).toBe(multihash !== undefined)
      if (multihash === undefined) return
      expect([multihash.size, isDataOf(cid, data), isDataOf(cid, Uint8Array.of(...data, 0))]).toEqual([
        size,
        true,
        false,
      ])
    }),
    { numRuns: 500 },
  )
})
