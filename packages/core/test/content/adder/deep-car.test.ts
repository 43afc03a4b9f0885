import { linksOf } from '@cluster/connector-kit'
import { pinOf, type UploadPart } from '@cluster/interface'
import { blocks, directory, leaf, put, shard } from '@cluster/replica/harness'
import { addOptions, pieces } from '@cluster/testkit'
import * as CarBufferWriter from '@ipld/car/buffer-writer'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { World } from '../../support/world.ts'

const TOO_DEEP = { code: 'BAD_REQUEST', message: expect.stringContaining('more than 1000 levels deep') }
const CAR = addOptions({ format: 'car' })

let world: World
beforeEach(async () => {
  world = await World.start(1)
})
afterEach(() => world.stop())

const nested = (levels: number, wrap = (below: CID) => directory(['d', below]), bottom = leaf('deep')): CID =>
  Array.from({ length: levels }).reduce<CID>(wrap, bottom)

/** The blocks of a DAG, the root last. */
function dagOf(root: CID): [cid: string, data: Uint8Array][] {
  const found = new Set([`${root}`])
  const dataOf = (cid: string) => blocks.get(cid) ?? expect.unreachable()
  for (const cid of found) for (const link of linksOf(CID.parse(cid), dataOf(cid))) found.add(`${link}`)
  return [...found].reverse().map((cid) => [cid, dataOf(cid)])
}

/** Sends the root first, as Kubo exports it. */
function addCar(root: CID, sent = dagOf(root), options = CAR) {
  const writer = CarBufferWriter.createWriter(new ArrayBuffer(1 << 20), { roots: [root] })
  for (const [cid, bytes] of sent.toReversed()) writer.write({ cid: CID.parse(cid), bytes })
  return Array.fromAsync(world.first.cluster.addCar(pieces(writer.close({ resize: true }), 1 << 16), options))
}

function addBlocks(root: CID, sent = dagOf(root)) {
  const parts: UploadPart[] = [
    { type: 'start', key: '' },
    ...sent.map(([cid, data]) => ({ type: 'block' as const, cid, data })),
    { type: 'end', roots: [`${root}`] },
  ]
  return Array.fromAsync(world.first.cluster.addBlocks(ReadableStream.from(parts), CAR))
}

const pinned = () => [...world.first.state.pins.keys()]

describe.each([
  ['whole', addCar],
  ['incrementally', addBlocks],
])('a CAR file that is sent %s', (_, add) => {
  it('is refused with 1,001 levels, also when it leaves out what the peer has', async () => {
    const root = nested(1_001)
    await expect(add(root)).rejects.toMatchObject(TOO_DEEP)
    await expect(add(root, dagOf(root).slice(-1))).rejects.toMatchObject(TOO_DEEP)
    expect(pinned()).toEqual([])
  })

  it('may have 1,000 levels, whatever the number of its shards and paths', async () => {
    const sharded = nested(10, (below) => shard(['00', shard(['01d', below])]))
    const root = nested(990, (below) => directory(['a', below], ['b', below]), sharded)
    await add(root)
    expect(pinned()).toEqual([`${root}`])
  })
})

it('the limit is the same for a sharded pin', async () => {
  const sharded = { ...CAR, shard: true, shardSize: 40_000n }
  await expect(addCar(nested(1_001), undefined, sharded)).rejects.toMatchObject(TOO_DEEP)
  const root = directory(['a', nested(999)], ['b', directory(['c', leaf('other')])])
  await addCar(root, undefined, sharded)
  expect(pinned()).toContain(`${root}`)
})

it('a directory counts at its deepest place', async () => {
  const shared = nested(600)
  const root = directory(['a', shared], ['b', nested(400, (below) => directory(['e', below]), shared)])
  await expect(addCar(root)).rejects.toMatchObject(TOO_DEEP)
})

it('a chain of other blocks has no limit', async () => {
  const root = nested(1_100, (below) => put(dagCbor.code, dagCbor.encode([below])))
  await addCar(root)
  expect(pinned()).toEqual([`${root}`])
})

it('deeper content that is stored can be pinned and read', async () => {
  const root = nested(1_001)
  for (const [cid, data] of dagOf(root)) world.first.ipfs.blocks.set(cid, data)
  await world.first.cluster.pin(pinOf(`${root}`))
  const { file } = await world.first.cluster.dagAt(`/ipfs/${root}${'/d'.repeat(1_001)}`)
  expect(Buffer.concat(await Array.fromAsync(file?.read() ?? [])).toString()).toBe('deep')
})
