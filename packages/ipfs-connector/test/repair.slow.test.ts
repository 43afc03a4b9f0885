import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, type HoldNode, pinOf, type ReplicaSource } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { yieldToEventLoop } from '@cluster/runtime'
import { eventually, Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { blockOf, CODECS, copiesFrom, gitHashOf, gitObject, joseOver } from './dag-content.ts'

const missing = await kuboMissing()
/** Fails the test if a call gets stuck waiting for one of Kubo's locks. */
const withTimeout = () => ({ signal: AbortSignal.timeout(20_000) })
/**
 * A repair must flush Kubo's block key cache. With a cache this small, the flush takes only milliseconds. The
 * end-to-end `verify` test covers Kubo's default cache size.
 */
const SMALL_CACHE = { BlockKeyCacheSize: 1_024 }

const zeroed = (bytes: Buffer) => Buffer.alloc(bytes.length)
const truncated = (bytes: Buffer) => bytes.subarray(0, bytes.length - 3)
const emptied = () => Buffer.alloc(0)
/** Corrupts a dag-pb node by flipping a bit in byte 20, which is within the digest of its first link. */
const wrongLink = (bytes: Buffer) => bytes.map((byte, at) => (at === 20 ? byte ^ 1 : byte))

async function open(config: Record<string, object>) {
  const daemon = await Kubo.start({ config })
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  const call = async (path: string, data?: Uint8Array): Promise<string> => {
    const body = new FormData()
    if (data !== undefined) body.append('file', new Blob([Uint8Array.from(data)]))
    const answer = await fetch(`${daemon.url}/${path}`, { method: 'POST', ...(data && { body }), ...withTimeout() })
    const text = await answer.text()
    expect(answer.status, text).toBe(200)
    return text
  }
  return {
    daemon,
    kubo,
    call,
    /** Stores the blocks, and pins the last one. */
    async pinned(...blocks: Block[]): Promise<string> {
      const root = blocks.at(-1)?.cid ?? ''
      await kubo.blockPut(stream(blocks), withTimeout())
      await kubo.pin(pinOf(root), withTimeout())
      return root
    },
    check: (root: string) => kubo.readBack(pinOf(root), { isWhole: true, ...withTimeout() }),
    repair: (root: string, copiesOf: ReplicaSource) =>
      kubo.readBack(pinOf(root), { isWhole: true, copiesOf, ...withTimeout() }),
    pins: async () => (await call('pin/ls?type=recursive&names=true&stream=true')).split('\n').toSorted(),
    async close() {
      await kubo.stop()
      await daemon[Symbol.asyncDispose]()
    },
  }
}
type Node = Awaited<ReturnType<typeof open>>

const openForTest = async (config: Record<string, object>): Promise<Node> => {
  const opened = await open(config)
  onTestFinished(opened.close)
  return opened
}

/** A dag-pb root with a dag-pb leaf, a raw leaf and a dag-cbor node as children. */
function mixed(seed: string) {
  const below = rawBlock(`${seed} below`)
  const raw = rawBlock(`${seed} raw`)
  const pb = node({ [seed]: below })
  const cbor = blockOf(dagCbor.code, dagCbor.encode({ seed, below: CID.parse(below.cid) }))
  const root = node({ a: pb, b: raw, c: cbor })
  return { raw, pb, cbor, root, blocks: [below, raw, pb, cbor, root] }
}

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
    expect(await check(cid)).toEqual({ blocks: 1, bytes: data.length, repaired: 0, mended: 0, bad: 0, why: '' })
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
      mended: 0,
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

it('does not block adds or pins while other pins wait for unavailable blocks', skipFor(missing), async () => {
  const { daemon, kubo, call, pinned, repair } = await openForTest({ Datastore: SMALL_CACHE })
  const broken = mixed('of a user')
  await kubo.blockPut(stream(broken.blocks))
  await call(`pin/add?arg=${broken.root.cid}`)
  await rm(daemon.fileOf(broken.pb.cid))
  const { blocks, leaves } = tree('many', 100)
  const root = await pinned(...blocks)
  for (const { cid } of leaves) await daemon.damage(cid)
  // Start pinning content that no node has, so that the request keeps holding Kubo's pin lock. Any operation that
  // needs the GC lock then has to wait, and every later pin request waits behind that operation.
  const unavailable = node({ nobody: rawBlock('nobody has this') })
  await kubo.blockPut(stream([unavailable]))
  const ended = new AbortController()
  let isWaiting = false
  const onProgress = () => {
    isWaiting = true
  }
  const waiting = kubo.pin(pinOf(unavailable.cid), { signal: ended.signal, onProgress }).catch(() => 'ended')
  await eventually(() => isWaiting)

  let isRepairing = true
  const repaired = repair(root, copiesFrom(blocks)).finally(() => {
    isRepairing = false
  })
  const others = async () => {
    for (let i = 0; isRepairing; i++) {
      await call('add', Buffer.from(`added meanwhile ${i}`))
      await pinned(rawBlock(`pinned meanwhile ${i}`))
    }
  }
  const [result] = await Promise.all([repaired, others()])
  expect(result).toMatchObject({ repaired: 100, bad: 0 })
  ended.abort()
  expect(await waiting).toBe('ended')
})

it('repairs a block that Kubo refuses to read because of Datastore.HashOnRead', skipFor(missing), async () => {
  const { daemon, kubo, pinned, check, repair } = await openForTest({
    Datastore: { ...SMALL_CACHE, HashOnRead: true },
  })
  const { blocks, raw } = mixed('hash on read')
  const root = await pinned(...blocks)
  await daemon.damage(raw.cid)
  expect(await check(root)).toMatchObject({ bad: 1, why: `block ${raw.cid} does not match its hash` })
  await expect(kubo.blockGet(raw.cid, { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  expect(await repair(root, copiesFrom(blocks))).toMatchObject({ repaired: 1, bad: 0 })
  expect(await check(root)).toMatchObject({ blocks: 5, bad: 0 })
})

it('repairs a block behind a Bloom filter if the key cache is disabled', skipFor(missing), async () => {
  const { daemon, pinned, repair } = await openForTest({
    Datastore: { BloomFilterSize: 4_096, BlockKeyCacheSize: 0 },
  })
  const { blocks, pb } = mixed('bloom')
  const root = await pinned(...blocks)
  await daemon.damage(pb.cid, zeroed)
  expect(await repair(root, copiesFrom(blocks))).toMatchObject({ repaired: 1, bad: 0 })
})

it.each([
  ['WriteThrough', false],
  ['BloomFilterSize', 4_096],
])('with Datastore.%s = %s, suggests two manual fixes that both work', async (key, value) => {
  const { daemon, pinned, check, repair } = await openForTest({ Datastore: { [key]: value } })
  const { blocks, pb } = mixed(key)
  const root = await pinned(...blocks)
  const remedies = [
    (why: string) => rm(join(daemon.folder, /delete (blocks\/\S+)/.exec(why)?.[1] ?? 'no file named')),
    (why: string) => daemon.ipfs(...(/`ipfs (repo [^`]+)`/.exec(why)?.[1] ?? 'no-command').split(' ')),
  ]
  for (const remedy of remedies) {
    await daemon.damage(pb.cid, zeroed)
    const { bad, repaired, why } = await repair(root, copiesFrom(blocks))
    expect({ bad, repaired }).toEqual({ bad: 1, repaired: 0 })
    expect(why).toContain(`Datastore.${key}`)
    expect(why).toContain(`ipfs-cluster-ctl recover ${root}`)
    await remedy(why)
    expect(await repair(root, copiesFrom(blocks))).toMatchObject({ repaired: 1, bad: 0 })
    expect(await check(root)).toMatchObject({ blocks: 5, bad: 0 })
  }
})

it('a large add leaves no pin behind in a Kubo with another Import.HashFunction', skipFor(missing), async () => {
  const { kubo, pins } = await openForTest({ Import: { HashFunction: 'blake3' } })
  const before = await pins()
  const nodes: HoldNode[] = []
  const blocks = Array.from({ length: 17 }, (_, i) => rawBlock(`large ${i}`.padEnd(2 ** 20)))
  await kubo.blockPut(stream(blocks), { onHold: async (held) => void nodes.push(...held) })
  expect((await pins()).join()).toContain(nodes[0]?.cid)
  for (const { cid } of nodes) await kubo.unpin(cid)
  expect(await pins()).toEqual(before)
})
