import { readFile, rm } from 'node:fs/promises'
import { type Block, pinOf, type ReplicaSource } from '@cluster/interface'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { yieldToEventLoop } from '@cluster/runtime'
import { kuboMissing, skipFor } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { blockOf, CODECS, copiesFrom, gitHashOf, gitObject, joseOver } from './dag-content.ts'
import { mixed, type Node, open, SMALL_CACHE, withTimeout, zeroed } from './kubo-repair.ts'

const missing = await kuboMissing()

const truncated = (bytes: Buffer) => bytes.subarray(0, bytes.length - 3)
const emptied = () => Buffer.alloc(0)
/** Corrupts a dag-pb node by flipping a bit in byte 20, which is within the digest of its first link. */
const wrongLink = (bytes: Buffer) => bytes.map((byte, at) => (at === 20 ? byte ^ 1 : byte))

describe('repair in a real Kubo', skipFor(missing), () => {
  let shared: Node
  beforeAll(async () => {
    shared = await open({ Datastore: SMALL_CACHE })
  })
  afterAll(() => shared.close())

  it.each([
    ['a zeroed dag-pb block', 'pb', zeroed],
    ['a truncated dag-pb block', 'pb', truncated],
    ['a root with a wrong link', 'root', wrongLink],
    ['an emptied root', 'root', emptied],
    ['a truncated raw block', 'raw', truncated],
    ['a zeroed dag-cbor block', 'cbor', zeroed],
  ] as const)('replaces %s and keeps the pins', async (what, which, change) => {
    const { daemon, pinned, check, repair, pins } = shared
    const content = mixed(what)
    const root = await pinned(...content.blocks)
    const before = await pins()
    await daemon.damage(content[which].cid, change)
    expect(await check(root)).toMatchObject({ bad: 1, why: expect.stringContaining(content[which].cid) })
    expect(await repair(root, copiesFrom(content.blocks))).toMatchObject({ blocks: 5, repaired: 1, bad: 0 })
    expect(await readFile(daemon.fileOf(content[which].cid))).toEqual(Buffer.from(content[which].data))
    expect(await pins()).toEqual(before)
  })

  it('replaces a block that is being read all the time', async () => {
    const { daemon, kubo, pinned, repair } = shared
    const { raw, blocks } = mixed('popular')
    const root = await pinned(...blocks)
    await daemon.damage(raw.cid, zeroed)
    let isOver = false
    const keepReading = async (read: () => Promise<unknown>) => {
      while (!isOver) await read().then(yieldToEventLoop, yieldToEventLoop)
    }
    const [result] = await Promise.all([
      repair(root, copiesFrom(blocks)).finally(() => (isOver = true)),
      keepReading(() => kubo.blockGet(raw.cid)),
      keepReading(() => kubo.blockGet(raw.cid, { isOffline: true })),
      keepReading(() => kubo.blockSizes([raw.cid])),
    ])
    expect(result).toMatchObject({ repaired: 1, bad: 0 })
  })

  it('restores children that were garbage-collected while their root was corrupt', async () => {
    const { daemon, pinned, check, repair, call } = shared
    const { blocks } = tree('collected')
    const root = await pinned(...blocks)
    await daemon.damage(root, emptied)
    await call('repo/gc')
    // Collect garbage again after the children have been stored.
    const copiesOf: ReplicaSource = async function* (cid, options) {
      await call('repo/gc')
      yield* copiesFrom(blocks)(cid, options)
    }
    expect(await repair(root, copiesOf)).toMatchObject({ repaired: 4, bad: 0 })
    await call('repo/gc')
    expect(await check(root)).toMatchObject({ blocks: 4, bad: 0 })
  })

  it('repairs a block shared by two pins and a user', async () => {
    const { daemon, kubo, pinned, check, repair, call, pins } = shared
    const common = node({ shared: rawBlock('shared') })
    const blocks = [rawBlock('shared'), common]
    const roots = [await pinned(...blocks, node({ one: common })), await pinned(node({ two: common }))]
    await call(`pin/add?arg=${common.cid}&name=mine`)
    const before = await pins()
    await daemon.damage(common.cid, zeroed)
    const results = await Promise.all(roots.map((root) => repair(root, copiesFrom(blocks))))
    expect(results).toMatchObject([{ bad: 0 }, { bad: 0 }])
    expect(await check(common.cid)).toMatchObject({ blocks: 2, bad: 0 })
    expect(await pins()).toEqual(before)
    expect(await kubo.ownerOf(common.cid)).toBe('user')
  })

  it.each([
    ['blake2b-160', -1],
    ['blake2b-256', -1],
    ['blake2s-256', -1],
    ['dbl-sha2-256', -1],
    ['shake-256', -1],
    ['shake-256', 32],
    ['blake3', 64],
    ['blake3', 20],
    ['sha2-512', 32],
    ['sha3-224', -1],
    ['keccak-256', -1],
    ['sha1', -1],
  ])('verifies and repairs blocks hashed with %s (length %i)', async (hash, length) => {
    const { daemon, check, repair, call } = shared
    const data = Buffer.from(`hashed with ${hash} ${length}`)
    const cid: string = JSON.parse(await call(`block/put?pin=true&mhtype=${hash}&mhlen=${length}`, data)).Key
    expect(await check(cid)).toEqual({ blocks: 1, bytes: data.length, repaired: 0, bad: 0, why: '' })
    await daemon.damage(cid)
    expect(await check(cid)).toMatchObject({ bad: 1 })
    expect(await repair(cid, copiesFrom([{ cid, data }]))).toMatchObject({ repaired: 1, bad: 0 })
    expect(await readFile(daemon.fileOf(cid))).toEqual(data)
  })

  it.each([
    ['dag-jose', joseOver],
    [
      'dag-json with other "/" keys',
      ({ cid }: Block) =>
        blockOf(CODECS.dagJson, Buffer.from(`{"link":{"/":"${cid}"},"routes":{"/":"index.html","/a":"a.html"}}`)),
    ],
  ])('follows links in %s', async (what, over) => {
    const { daemon, pinned, check, repair, call } = shared
    const leaf = rawBlock(`below ${what}`)
    const root = await pinned(leaf, over(leaf))
    expect(await call(`refs?arg=${root}`)).toContain(leaf.cid)
    expect(await check(root)).toEqual({
      blocks: 2,
      bytes: expect.any(Number),
      repaired: 0,
      bad: 0,
      why: '',
    })
    await rm(daemon.fileOf(leaf.cid))
    expect(await check(root)).toMatchObject({ bad: 1, why: `block ${leaf.cid} is missing` })
    expect(await repair(root, copiesFrom([leaf]))).toMatchObject({ repaired: 1, bad: 0 })
  })

  it('follows the same links as Kubo in a Git history', async () => {
    const { daemon, pinned, check, repair, call } = shared
    const hex = (block: Block) => gitHashOf(block).toString('hex')
    const who = 'A <a@example.com> 1 +0000'
    const blob = gitObject('blob', 'text')
    const tree = gitObject('tree', '100644 a file\0', gitHashOf(blob))
    const commit = (parents: string, rest: string) =>
      gitObject('commit', `tree ${hex(tree)}\n${parents}author ${who}\ncommitter ${who}\n${rest}`)
    const first = commit('', `\nparent ${'0'.repeat(40)}\n`)
    const side = commit('', '\nside\n')
    const tagOf = (block: Block) => `object ${hex(block)}\ntype commit\ntag v1\ntagger ${who}\n\nrelease`
    const merge = commit(`parent ${hex(first)}\n`, `mergetag ${tagOf(side).replaceAll('\n', '\n ')}\n\nmerge\n`)
    const root = await pinned(blob, tree, first, side, merge, gitObject('tag', tagOf(merge)))
    expect((await call(`refs?arg=${root}&recursive=true&unique=true`)).trim().split('\n')).toHaveLength(5)
    const read = await check(root)
    expect([read.blocks, read.bad, read.notChecked]).toEqual([6, 0, undefined])
    await rm(daemon.fileOf(blob.cid))
    expect(await repair(root, copiesFrom([blob]))).toMatchObject({ repaired: 1, bad: 0 })
  })

  it('keeps a corrupt block that has no intact replica, and can still unpin it immediately', async () => {
    const { daemon, kubo, pinned, repair } = shared
    const content = mixed('no copy')
    const root = await pinned(...content.blocks)
    await daemon.damage(root, wrongLink)
    await daemon.damage(content.pb.cid, zeroed)
    const found = await repair(root, copiesFrom([]))
    expect(found).toMatchObject({ repaired: 0, bad: 1, why: expect.stringContaining('no peer has an intact copy') })
    expect(await readFile(daemon.fileOf(root))).toEqual(wrongLink(Buffer.from(content.root.data)))
    expect(await kubo.ownerOf(root, withTimeout())).toBe('cluster')
    await kubo.unpin(root, withTimeout())
    expect(await kubo.ownerOf(root, withTimeout())).toBeUndefined()
  })

  it("does not lose a user's direct pin when a pin with a corrupt root is removed", async () => {
    const { daemon, kubo, call, repair } = shared
    const { root, blocks } = tree('direct')
    await kubo.blockPut(stream(blocks))
    await call(`pin/add?arg=${root}&recursive=false&name=mine`)
    await kubo.pin(pinOf(root))
    await daemon.damage(root, zeroed)
    await kubo.ownerOf(root)
    await expect(kubo.unpin(root, withTimeout())).rejects.toMatchObject({ code: 'CONTENT_DAMAGED' })
    expect(await call(`pin/ls?arg=${root}&type=recursive`)).toContain(root)
    await repair(root, copiesFrom(blocks))
    await kubo.unpin(root, withTimeout())
    expect(await call(`pin/ls?arg=${root}&type=direct&names=true`)).toContain('mine')
  })
})
