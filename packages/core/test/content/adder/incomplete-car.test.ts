import { hasherNamed } from '@cluster/importer'
import { type AddedOutput, type AddOptions, ClusterError } from '@cluster/interface'
import { addOptions, pieces } from '@cluster/testkit'
import * as CarBufferWriter from '@ipld/car/buffer-writer'
import * as dagCbor from '@ipld/dag-cbor'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { World } from '../../support/world.ts'

type Block = { cid: CID; bytes: Uint8Array }
const blockOf = (code: number, bytes: Uint8Array): Block => ({
  cid: CID.createV1(code, hasherNamed('sha2-256').digest(bytes)),
  bytes,
})
const leaf = (text: string) => blockOf(0x55, Buffer.from(text))
const parent = (...children: { cid: CID }[]) => blockOf(dagCbor.code, dagCbor.encode(children.map(({ cid }) => cid)))

const [x, y, z] = [leaf('x'), leaf('y'), leaf('z')]
const folder = parent(x, y)
const root = parent(folder, z, x)
const ALL = [root, folder, x, y, z]

let world: World
let outputs: AddedOutput[]
beforeEach(async () => {
  world = await World.start(3)
  outputs = []
})
afterEach(() => world.stop())

async function add(top: Block, blocks: readonly Block[], options: Partial<AddOptions> = {}): Promise<void> {
  const writer = CarBufferWriter.createWriter(new ArrayBuffer(4_096), { roots: [top.cid] })
  for (const block of blocks) writer.write(block)
  const car = pieces(writer.close({ resize: true }))
  for await (const output of world.first.cluster.addCar(car, addOptions({ format: 'car', ...options })))
    outputs.push(output)
}
const store = (index: number, ...blocks: Block[]) => {
  for (const { cid, bytes } of blocks) world.peer(index).ipfs.blocks.set(`${cid}`, bytes)
}
const isPinned = ({ cid }: Block) => world.first.state.pins.has(`${cid}`)

describe.each([{}, { shard: true, shardSize: 130n }])('a CAR file, added with %o,', (options) => {
  it('is neither reported nor pinned if a block is missing', async () => {
    await expect(add(root, [root, folder, x, z], options)).rejects.toThrow(
      new RegExp(`the CAR file is incomplete: .*${y.cid}`),
    )
    expect(outputs.map(({ cid }) => cid)).not.toContain(`${root.cid}`)
    expect(world.first.state.count).toBe(0)
  })

  it('may lack blocks that any peer has', async () => {
    store(1, folder)
    store(2, x, y)
    await world.run(add(root, [root, z], { ...options, local: true }))
    expect(isPinned(root)).toBe(true)
  })

  it('may have other blocks, whose links lead nowhere', async () => {
    await add(root, [parent(leaf('absent')), ...ALL], options)
    expect(isPinned(root)).toBe(true)
  })
})

it('pins a shard as soon as the blocks below it have arrived, and no sooner', async () => {
  const leaves = ['a', 'b', 'c', 'd', 'e'].map((letter) => leaf(letter.repeat(100)))
  const inner = parent(...leaves.slice(0, 2))
  const top = parent(inner, ...leaves.slice(2))
  await add(top, [top, inner, ...leaves], { shard: true, shardSize: 170n, name: '' })
  const names = [...world.first.state.pins.values()].map(({ name }) => name)
  expect(names.slice(0, 7)).toEqual([2, 1, 3, 4, 5, 0, 6].map((index) => `-shard-${index}`))
})

it('accepts exactly the complete files, in any order of blocks, and reads nothing back for them', async () => {
  const reads = [...world.peers.values()].map(({ ipfs }) => vi.spyOn(ipfs, 'blockGet'))
  const files = fc.oneof(fc.shuffledSubarray([...ALL, x, folder], { minLength: 5 }), fc.shuffledSubarray(ALL))
  await fc.assert(
    fc.property(files, async (blocks) => {
      for (const { ipfs } of world.peers.values()) ipfs.blocks.clear()
      for (const read of reads) read.mockClear()
      const adding = add(root, blocks)
      if (ALL.every((block) => blocks.includes(block))) {
        await adding
        expect(reads.flatMap(({ mock }) => mock.calls).filter(([cid]) => cid === `${folder.cid}`)).toEqual([])
      } else await expect(adding).rejects.toThrow('is incomplete')
    }),
  )
})

it('finds a missing block below one that the cluster has, or below an inline one', async () => {
  store(1, folder, x)
  await expect(add(root, [root, z])).rejects.toThrow(`${y.cid}`)
  const top = parent({ cid: CID.createV1(dagCbor.code, identity.digest(parent(y).bytes)) })
  await expect(add(top, [top])).rejects.toThrow(`${y.cid}`)
  await add(top, [top, y])
})

it('stores the parts of a DAG with no-pin, and pins it with the last one', async () => {
  await add(root, [folder, x], { noPin: true })
  await add(root, [root, y, z])
  expect(isPinned(root)).toBe(true)
})

it('advises no-pin only if the pin would protect all parts', async () => {
  await expect(add(root, [root])).rejects.toThrow(/with no-pin$/)
  await expect(add(root, [root], { shard: true, shardSize: 1_000n })).rejects.toThrow(/into one file$/)
})

it('fails with a retryable error while the peer that has a missing block is down', async () => {
  store(2, y)
  world.crash(2)
  await expect(add(root, [root, folder, x, z], { local: true })).rejects.toMatchObject({
    code: 'CONTENT_UNAVAILABLE',
    data: { missingBlock: `${y.cid}` },
  })
  expect(isPinned(root)).toBe(false)
})

it('is a bad request if IPFS cannot fetch a missing block from a Go peer either, also once that is down', async () => {
  const refusal = new ClusterError('RPC_NOT_AUTHORIZED', { method: 'IPFSConnector.BlockGet' })
  for (const method of ['pullBlocks', 'blockGet'] as const)
    vi.spyOn(world.peer(2).local, method).mockRejectedValue(refusal)
  const addIncomplete = () => add(root, [root, folder, x, z], { local: true })
  await expect(addIncomplete()).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  await world.clock.advance(60_000)
  world.crash(2)
  await expect(addIncomplete()).rejects.toMatchObject({ code: 'BAD_REQUEST' })
})

it('has IPFS fetch a block if a peer cannot be asked for it, like a Go peer', async () => {
  const refusal = new ClusterError('RPC_NOT_AUTHORIZED', { method: 'IPFSConnector.BlockGet' })
  for (const method of ['pullBlocks', 'blockGet'] as const)
    vi.spyOn(world.peer(2).local, method).mockRejectedValue(refusal)
  const { ipfs } = world.first
  const blockGet = ipfs.blockGet.bind(ipfs)
  vi.spyOn(ipfs, 'blockGet').mockImplementation(async (cid, options) =>
    cid === `${y.cid}` && !options?.isOffline ? y.bytes : blockGet(cid, options),
  )
  await add(root, [root, folder, x, z])
  expect(isPinned(root)).toBe(true)
})
