import { keyOf } from '@cluster/connector-kit'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { casesOf } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { isDagPbLeaf } from '../src/embedded/store/block-store.ts'
import { endOf, headerBytesOf, headerOf, listRecords, startOf } from '../src/embedded/store/pack-format.ts'

function packOf(blocks: readonly Uint8Array[]) {
  let bytes = Buffer.alloc(0)
  const records = blocks.map((data, i) => {
    const key = keyOf(CID.parse(rawBlock(`${i}`).cid))
    const record = { key, pack: 1, offset: bytes.length + headerBytesOf(key), length: data.length }
    bytes = Buffer.concat([bytes, headerOf(record), data])
    return record
  })
  return { bytes, records }
}

const list = (bytes: Buffer) =>
  listRecords(async (extent) => bytes.subarray(extent.offset, endOf(extent)), {
    pack: 1,
    offset: 0,
    length: bytes.length,
  })

const small = fc.uint8Array({ maxLength: 300, size: 'max' })
const large = fc.nat(200_000).map((length) => new Uint8Array(length))
const nestedPack = fc.array(small).map((blocks) => packOf(blocks).bytes)
const packs = fc.array(fc.oneof(small, large, nestedPack), { minLength: 1 }).map(packOf)

it('lists the records of a pack, but not those of a pack that is stored in it', () =>
  fc.assert(
    fc.property(packs, async ({ bytes, records }) => {
      expect(await list(bytes)).toEqual({ records, isWhole: true })
    }),
    { numRuns: casesOf(100) },
  ))

it('a corrupt byte in a header costs only that record', () =>
  fc.assert(
    fc.property(packs, fc.nat(), fc.nat(), fc.integer({ min: 1, max: 255 }), async ({ bytes, records }, i, j, bits) => {
      const [hit] = records.splice(i % records.length, 1)
      if (hit === undefined) throw new RangeError('a pack has a record')
      const at = startOf(hit) + (j % headerBytesOf(hit.key))
      bytes.writeUInt8(bytes.readUInt8(at) ^ bits, at)
      expect(await list(bytes)).toEqual({ records, isWhole: false })
    }),
    { numRuns: casesOf(100) },
  ))

it('a pack that is cut off has the records before the cut', () =>
  fc.assert(
    fc.property(packs, fc.nat(), async ({ bytes, records }, n) => {
      const cut = n % bytes.length
      expect((await list(bytes.subarray(0, cut))).records).toEqual(records.filter((record) => endOf(record) <= cut))
    }),
    { numRuns: casesOf(100) },
  ))

it('takes a dag-pb node for a leaf only if it has no links, in whatever order its fields are', () =>
  fc.assert(
    fc.property(fc.oneof(small, large), (Data) => {
      const data = dagPb.encode({ Data, Links: [] })
      const link = dagPb.encode({ Links: [{ Hash: CID.parse(rawBlock('child').cid) }] })
      const nodes = [data, Buffer.concat([data, link]), Buffer.concat([link, data]), data.subarray(0, -1)]
      expect(nodes.map(isDagPbLeaf)).toEqual([true, false, false, false])
    }),
  ))
