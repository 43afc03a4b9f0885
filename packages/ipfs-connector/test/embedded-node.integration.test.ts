import { createServer } from 'node:net'
import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { type Block, IpfsPinStatus, pinOf } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger, settle } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { sha256 } from 'multiformats/hashes/sha2'
import { describe, expect, it } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { startNode, tempFolder } from './nodes.ts'

const recursive = (cid: string) => ({ cid, maxDepth: -1 })
/** The same bytes under a raw CID, which has no links. */
const asRaw = ({ cid, data }: Block): Block => ({
  cid: CID.createV1(raw.code, CID.parse(cid).multihash).toString(),
  data,
})
const gc = (connector: EmbeddedConnector) => Array.fromAsync(connector.repoGc())

describe('after a restart', () => {
  it('the node has the same id, pins, blocks and size', async () => {
    const folder = await tempFolder()
    const before = await startNode(folder)
    const whole = tree('whole')
    const top = tree('top')
    await before.blockPut(stream([...whole.blocks, ...top.blocks]))
    await before.pin(pinOf(whole.root))
    await before.pin(pinOf(top.root, { mode: 'direct' }))
    await before.pin({ ...pinOf(rawBlock('whole leaf 0').cid), maxDepth: 3 })
    const [id, stat, pins] = [await before.id(), await before.repoStat(), await Array.fromAsync(before.pinLs())]
    await before.stop()

    const after = await startNode(folder)
    expect((await after.id()).id).toBe(id.id)
    expect(await after.repoStat()).toEqual(stat)
    expect(await Array.fromAsync(after.pinLs())).toEqual(pins)
    expect(pins.length).toBe(3)
    for (const { cid, data } of whole.blocks) expect([...(await after.blockGet(cid))]).toEqual([...data])
  })
})

describe('blocks', () => {
  it.each([
    ['sha1', 'bafkrcfhvoljzn6xjebtcq4kpwlhab5zostzcldy'],
    [
      'sha2-512',
      'bafkrgqhhyivzstcz3hhswshfjgy6ertgmnqeleynhwt4dlfsthi4hn7zgh4uvlsb5xncykzapi3ocd4lzogukir6ksdy6wzrnz6ohnv4aglcs',
    ],
    ['sha3-224', 'bafkrohcqsoy6uh7nipzupnf7r6hgcm2ooukrmudohefq7jtxldjq'],
    ['sha3-256', 'bafkrmiftctrije7k5hnlk6we6ddnrb553o7lqehjadmbqok2zzky5fsrnu'],
    ['sha3-384', 'bafkrkmcftmuej7vg4outpkbzpqgwtqdntrwjipqvlwsfjrry6vbeffxjst6qgopkenbwp7ybisj3kgw3tuxa'],
    [
      'sha3-512',
      'bafkriqfmozv2mizqdyfnmpcizmx4i2orafc7mxe7d4up45q4pdbyn3jjlip5ugyf4kadkttca5l5rkb6awsf6zsdrxltij4gnda4e6wg6jyva',
    ],
    ['keccak-256', 'bafkrwia5mntaaiffwudc7m25t6bk7kavqfccfaoegnbxmovr2naotbq3vy'],
    [
      'keccak-512',
      'bafkr2qdwxzmhctrvslygg4zrpi476k2qw3h7p6glwps44nadt7ekz4gtotzv3eooqyle44nstdrij2gis4utp32sfrxunflbanun47gput4u6',
    ],
    ['blake3', 'bafkr4ieojr6bxgo37viopkkrqx7k2xxbish2sbfc7xlxr2xv6ln72yu2te'],
    ['blake2b-256', 'bafk2bzacecj35tdotcbcchb6ynyizfn422n2vn53lhd7jpeezzrxxcffgs3yg'],
    ['blake2b-384', 'bafk3bzacgagcc2ja2dmxucp5sdlgidl54e5jkc5wx53flk2juwgofw2yvjj7kct2taippr5xvfukodq6yl46mti'],
    [
      'blake2b-512',
      'bafk4bzacid3azzec4xgbekpttvytcmlrvdm7jsr2q7ignp2lebpp7njidevhl4kpgjy6fqnjbyo6kpzhlngupe7o6l26ghvjbuwofhjojaodmq27',
    ],
    ['blake2s-256', 'bafk6bzacea4wtm4smzkamwlgw34ntjsxrgypo3kw4hrkwz65st5ko4evsgd4u'],
  ])('hashed with %s are stored and can be fetched by other nodes', async (_name, cid) => {
    const [one, two] = [await startNode(await tempFolder()), await startNode(await tempFolder())]
    // These CIDs were computed by Kubo.
    const data = new TextEncoder().encode('hello\n')
    await one.blockPut(stream([{ cid, data }]))
    await two.pin(pinOf(cid, { origins: (await one.id()).addresses }))
    expect([...(await two.blockGet(cid))]).toEqual([...data])
  })
})

it('a path leads through a directory that 1.3.0 has stored with a malformed date', async () => {
  const connector = await startNode(await tempFolder())
  const file = rawBlock('photo')
  const Data = Uint8Array.of(0x08, 0x01, 0x42, 0x06, 0x08, 0x00, 0x1e, 0xff, 0xff, 0xff)
  const data = dagPb.encode({ Data, Links: [{ Name: 'file', Hash: CID.parse(file.cid) }] })
  const folder = { cid: `${CID.createV1(dagPb.code, await sha256.digest(data))}`, data }
  await connector.blockPut(stream([file, folder]))
  expect(await connector.resolve(`${folder.cid}/file`)).toBe(file.cid)
})

it('a path cannot continue past a file', async () => {
  const connector = await startNode(await tempFolder())
  const file = {
    cid: 'QmZULkCELmmk5XNfCgTnCyFgAVxBRBXyDHGGMVoLFLiXEN',
    data: Buffer.from('0a0c0802120668656c6c6f0a1806', 'hex'),
  }
  const folder = node({ file })
  await connector.blockPut(stream([file, folder]))
  expect(await connector.resolve(`${folder.cid}/file`)).toBe(file.cid)
  for (const path of [`${file.cid}/x`, `${folder.cid}/file/x`, `${folder.cid}/file/x/y`])
    await expect(connector.resolve(path)).rejects.toMatchObject({ code: 'IPFS_FAILED' })
})

describe('the repository size', () => {
  it('counts each block once, and shrinks when blocks are removed', async () => {
    const connector = await startNode(await tempFolder())
    const { blocks, root } = tree('counted')
    const bytes = BigInt(blocks.reduce((sum, { data }) => sum + data.length, 0))
    await Promise.all(Array.from({ length: 5 }, () => connector.blockPut(stream([...blocks, ...blocks]))))
    expect((await connector.repoStat()).repoSize).toBe(bytes)
    await connector.pin(pinOf(root))
    await gc(connector)
    expect((await connector.repoStat()).repoSize).toBe(bytes)
    await connector.unpin(root)
    expect((await gc(connector)).length).toBe(blocks.length)
    expect((await connector.repoStat()).repoSize).toBe(0n)
  })

  it('never exceeds storage_max: writes that do not fit are rejected with the reason', async () => {
    const connector = await startNode(await tempFolder(), { storage_max: '10KB' })
    const fits = rawBlock('x'.repeat(6_000))
    await connector.blockPut(stream([fits]))
    await expect(connector.blockPut(stream([rawBlock('y'.repeat(6_000))]))).rejects.toThrow(
      'the embedded IPFS repository is full: 6000 of 10000 bytes (storage_max) are in use',
    )
    expect((await connector.repoStat()).repoSize).toBe(6_000n)
    await connector.pin(pinOf(fits.cid))
  })
})

it('can be reduced when it exceeds a lowered storage_max', async () => {
  const folder = await tempFolder()
  const before = await startNode(folder)
  const [pinned, garbage] = [rawBlock('x'.repeat(600)), rawBlock('y'.repeat(600))]
  await before.blockPut(stream([pinned, garbage]))
  await before.pin(pinOf(pinned.cid))
  await before.stop()

  const after = await startNode(folder, { storage_max: '500' })
  await after.blockPut(stream([pinned]))
  expect((await gc(after)).map(({ key }) => key)).toEqual([garbage.cid])
  expect((await after.repoStat()).repoSize).toBe(600n)
})

describe('pins', () => {
  it('with a depth limit protect exactly those levels', async () => {
    const connector = await startNode(await tempFolder())
    const leaf = rawBlock('bottom')
    const middle = node({ leaf })
    const root = node({ middle })
    await connector.blockPut(stream([leaf, middle, root]))
    await connector.pin({ ...pinOf(root.cid), maxDepth: 1 })
    expect(await connector.pinLsCid({ cid: root.cid, maxDepth: 1 })).toBe(IpfsPinStatus.recursive)
    expect(await connector.pinLsCid(recursive(root.cid))).toBe(IpfsPinStatus.unpinned)
    expect((await gc(connector)).map(({ key }) => key)).toEqual([leaf.cid])
    await connector.blockPut(stream([leaf]))
    await connector.pin(pinOf(root.cid))
    expect(await gc(connector)).toEqual([])
  })

  it('protect shared blocks independently', async () => {
    const connector = await startNode(await tempFolder())
    const shared = rawBlock('shared')
    const [one, two] = [node({ a: shared }), node({ b: shared })]
    await connector.blockPut(stream([shared, one, two]))
    for (const pinned of [one, two, one, two]) {
      await connector.pin(pinOf(one.cid))
      await connector.pin(pinOf(two.cid))
      await connector.unpin(pinned.cid)
      await gc(connector)
      expect((await connector.blockGet(shared.cid)).length).toBeGreaterThan(0)
      await connector.blockPut(stream([one, two]))
    }
  })

  it('follow dag-cbor links at any nesting level', async () => {
    const connector = await startNode(await tempFolder())
    const leaf = rawBlock('below cbor')
    const data = dagCbor.encode({ a: [{ b: CID.parse(leaf.cid) }], c: null, d: new Uint8Array(3) })
    const root = { cid: CID.createV1(dagCbor.code, await sha256.digest(data)).toString(), data }
    await connector.blockPut(stream([leaf, root]))
    await connector.pin(pinOf(root.cid))
    expect(await gc(connector)).toEqual([])
    expect(await connector.resolve(`/ipld/${root.cid}/a/0/b`)).toBe(leaf.cid)
  })

  it('follow links in maps that have the same fields as a CID', async () => {
    const connector = await startNode(await tempFolder())
    const leaf = rawBlock('beside such fields')
    const data = Buffer.from(dagCbor.encode({ '/': 'x', bytes: '?', link: CID.parse(leaf.cid) }))
    // Make the `/` and `bytes` fields equal only after encoding. If they were equal before, the encoder would treat the
    // map as a CID.
    data.write('x', data.indexOf('?'))
    const root = { cid: CID.createV1(dagCbor.code, await sha256.digest(data)).toString(), data }
    await connector.blockPut(stream([leaf, root]))
    await connector.pin(pinOf(root.cid))
    expect(await gc(connector)).toEqual([])
  })

  it('require the descendants of a block that is also linked as raw', async () => {
    const connector = await startNode(await tempFolder(), { pin_timeout: '50ms' })
    const missing = rawBlock('below a block with two CIDs')
    const twice = node({ missing }, 1)
    const root = node({ a: twice, b: asRaw(twice) })
    await connector.blockPut(stream([twice, root]))
    await expect(connector.pin(pinOf(root.cid))).rejects.toMatchObject({ code: 'IPFS_NO_PROGRESS' })
  })

  it('fail on an undecodable block', async () => {
    const connector = await startNode(await tempFolder())
    const data = new Uint8Array([255, 255, 255])
    const cid = CID.createV1(0x70, await sha256.digest(data)).toString()
    await connector.blockPut(stream([{ cid, data }]))
    await expect(connector.pin(pinOf(cid))).rejects.toThrow(`block ${cid} cannot be decoded`)
  })

  it('wait independently for the same missing block', async () => {
    const connector = await startNode(await tempFolder())
    const content = tree('wanted twice')
    const [gone, ...rest] = content.blocks
    if (gone === undefined) throw new Error('a tree has blocks')
    await connector.blockPut(stream(rest))
    const controller = new AbortController()
    const first = connector.pin(pinOf(content.root), { signal: controller.signal })
    const second = connector.pin(pinOf(content.root))
    await settle()
    controller.abort(new RangeError('unpinned'))
    await expect(first).rejects.toThrow('unpinned')
    const other = await startNode(await tempFolder())
    await other.blockPut(stream([gone]))
    await connector.connectSwarms((await other.id()).addresses)
    await second
  })
})

describe('garbage collection', () => {
  it('never removes a block of a pin that succeeds concurrently', async () => {
    const connector = await startNode(await tempFolder(), { pin_timeout: '50ms' })
    const trees = Array.from({ length: 60 }, (_, i) => tree(`raced ${i}`, 10))
    const controller = new AbortController()
    const collecting = (async () => {
      while (!controller.signal.aborted) await gc(connector)
    })()
    const pinned: PromiseSettledResult<void>[] = []
    for (const { blocks, root } of trees) {
      await connector.blockPut(stream(blocks))
      pinned.push(...(await Promise.allSettled([connector.pin(pinOf(root))])))
    }
    controller.abort()
    await collecting
    const { length } = pinned.filter(({ status }) => status === 'fulfilled')
    expect(length).toBeGreaterThan(0)
    for (const [i, { status }] of pinned.entries()) {
      if (status === 'rejected') continue
      for (const { cid } of trees[i]?.blocks ?? []) {
        await connector.blockGet(cid, { signal: AbortSignal.timeout(20_000) })
      }
    }
  })

  it('keeps the blocks of an add in progress, and does not run concurrently', async () => {
    const connector = await startNode(await tempFolder())
    const [first, second] = [rawBlock('x'.repeat(1_100_000)), rawBlock('second')]
    const more = Promise.withResolvers<void>()
    async function* slow() {
      yield first
      yield second
      await more.promise
    }
    const put = connector.blockPut(slow())
    await eventually(async () => expect((await connector.repoStat()).repoSize).toBeGreaterThan(0n))
    const collections = await Promise.allSettled([gc(connector), gc(connector)])
    expect(collections.map(({ status }) => status)).toEqual(['fulfilled', 'rejected'])
    more.resolve()
    await put
    expect((await connector.blockGet(first.cid)).length).toBe(1_100_000)
    expect((await gc(connector)).length).toBe(2)
  })

  it('keeps the descendants of a pinned block that is also pinned as raw', async () => {
    const connector = await startNode(await tempFolder())
    const leaf = rawBlock('below a block with two pins')
    const root = node({ leaf }, 1)
    await connector.blockPut(stream([leaf, root]))
    await connector.pin(pinOf(asRaw(root).cid))
    await connector.pin(pinOf(root.cid))
    expect(await gc(connector)).toEqual([])
  })

  it('keeps blocks linked from an identity CID', async () => {
    const connector = await startNode(await tempFolder())
    const leaves = ['whole', 'some levels'].map(rawBlock)
    await connector.blockPut(stream(leaves))
    for (const [i, leaf] of leaves.entries()) {
      const { data } = node({ leaf })
      const cid = CID.createV1(dagPb.code, identity.digest(data)).toString()
      await connector.pin({ ...pinOf(cid), maxDepth: i === 0 ? -1 : 1 })
    }
    expect(await gc(connector)).toEqual([])
  })

  it('removes nothing if a pin is missing a block that may have links, unless it is forced', async () => {
    const folder = await tempFolder()
    const before = await startNode(folder)
    const leaf = rawBlock('below a lost block')
    const middle = node({ leaf })
    const root = node({ middle })
    await before.blockPut(stream([leaf, middle, root]))
    await before.pin(pinOf(root.cid))
    await before.stop()
    const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
    await repo.remove([keyOf(CID.parse(middle.cid))])
    await repo.close()

    const after = await startNode(folder)
    await expect(gc(after)).rejects.toThrow(`the pin of ${root.cid} lacks block ${middle.cid}`)
    await Array.fromAsync(after.repoGc({ isForced: true, recover: async () => middle.data }))
    expect(await after.blockSizes([leaf.cid])).toEqual([leaf.data.length])
    expect(await Array.fromAsync(after.repoGc({ isForced: true }))).toEqual([{ key: leaf.cid, error: '' }])
    expect(await after.blockSizes([root.cid])).toEqual([root.data.length])
  })

  it('stops when the consumer stops reading', async () => {
    const connector = await startNode(await tempFolder())
    await connector.blockPut(stream(tree('stopped', 50).blocks))
    for await (const _ of connector.repoGc()) break
    expect(Array.isArray(await gc(connector))).toBe(true)
  })
})

describe('starting and stopping', () => {
  it('rejects a directory that another node is using', async () => {
    const folder = await tempFolder()
    await startNode(folder)
    await expect(startNode(folder)).rejects.toMatchObject({ code: 'LOCKED' })
  })

  it('reports the address that is in use, and releases the directory', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await new Promise((resolve) => server.once('listening', resolve))
    const bound = server.address()
    const port = typeof bound === 'object' && bound !== null ? bound.port : 0
    const folder = await tempFolder()
    await expect(startNode(folder, { listen_multiaddresses: [`/ip4/127.0.0.1/tcp/${port}`] })).rejects.toMatchObject({
      code: 'PORT_IN_USE',
    })
    server.close()
    await startNode(folder)
  })

  it('rejects calls before start and after stop, and aborts running calls on stop', async () => {
    const folder = await tempFolder()
    const config = embeddedConfig.parse({ folder: join(folder, 'x'), listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
    const early = new EmbeddedConnector({ config, clock: systemClock, log: new MemoryLogger() })
    await expect(early.id()).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
    await early.stop()

    const connector = await startNode(folder)
    const pin = connector.pin(pinOf(rawBlock('nobody').cid))
    const get = connector.blockGet(rawBlock('nobody').cid)
    await settle()
    const ends = Promise.allSettled([pin, get])
    await connector.stop()
    for (const end of await ends) expect(end).toMatchObject({ reason: { code: 'STOPPED' } })
    await expect(connector.repoStat()).rejects.toMatchObject({ code: 'STOPPED' })
  })

  it("reports this machine's addresses when listening on all interfaces", async () => {
    const connector = await startNode(await tempFolder(), { listen_multiaddresses: ['/ip4/0.0.0.0/tcp/0'] })
    const { addresses } = await connector.id()
    expect(addresses.some((address) => address.startsWith('/ip4/127.0.0.1/tcp/'))).toBe(true)
    expect(addresses.some((address) => address.includes('0.0.0.0'))).toBe(false)
  })

  it('reports the configured announce addresses', async () => {
    const announce = '/dns4/node.example/tcp/4001'
    const connector = await startNode(await tempFolder(), { announce_multiaddresses: [announce] })
    const { id, addresses } = await connector.id()
    expect(addresses).toEqual([`${announce}/p2p/${id}`])
  })
})
