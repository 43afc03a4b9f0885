import { splitForDecoding } from '@cluster/connector-kit'
import { rawBlock } from '@cluster/connector-kit/testing'
import { SeededRandom } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { describe, expect, it } from 'vitest'
import { RootFinder } from '../src/hold.ts'

interface Node {
  cid: CID
  data: Uint8Array
  below: readonly Node[]
}

const leaf = (text: string): Node => {
  const { cid, data } = rawBlock(text)
  return { cid: CID.parse(cid), data, below: [] }
}

const above = async (below: readonly Node[]): Promise<Node> => {
  const links = below.map(({ cid }, i) => ({ Name: String(i).padStart(4, '0'), Hash: cid, Tsize: 1 }))
  const data = dagPb.encode(dagPb.prepare({ Links: links }))
  return { cid: CID.createV1(dagPb.code, await sha256.digest(data)), data, below }
}

const shuffled = (nodes: readonly Node[], random: SeededRandom): Node[] => {
  const left = [...nodes]
  return nodes.flatMap(() => left.splice(random.int(0, left.length - 1), 1))
}

const rootsOf = async (nodes: readonly Node[]): Promise<string[]> => {
  const finder = new RootFinder()
  for (const { cid, data } of nodes) await finder.add(cid, data)
  return finder.all().map(String).toSorted()
}

it('splitting arbitrary bytes into slices preserves content and order', async () => {
  const { cid, data } = await above(Array.from({ length: 2_000 }, (_, i) => leaf(String(i))))
  const random = new SeededRandom(11)
  for (let round = 0; round < 200; round++) {
    const damaged = Uint8Array.from(data.subarray(0, random.int(0, data.length)))
    for (let n = random.int(0, 50); n > 0; n--) damaged[random.int(0, damaged.length)] = random.int(0, 255)
    expect(Buffer.concat([...splitForDecoding(cid, damaged)]).equals(damaged)).toBe(true)
  }
})

describe('the held blocks of an import', () => {
  it('are its roots, regardless of block order and duplicates', async () => {
    const random = new SeededRandom(7)
    for (let round = 0; round < 50; round++) {
      const nodes = Array.from({ length: random.int(1, 10) }, (_, i) => leaf(`${round} ${i}`))
      for (let i = random.int(0, 20); i > 0; i--)
        nodes.push(await above(Array.from({ length: random.int(1, 4) }, () => random.pick(nodes))))
      const linked = new Set(nodes.flatMap(({ below }) => below.map(({ cid }) => cid.toString())))
      const roots = [...new Set(nodes.map(({ cid }) => cid.toString()))].filter((cid) => !linked.has(cid)).toSorted()
      expect(await rootsOf(nodes)).toEqual(roots)
      expect(await rootsOf(nodes.toReversed())).toEqual(roots)
      expect(await rootsOf(shuffled([...nodes, ...nodes], random))).toEqual(roots)
    }
  })

  it('are empty if a block is missing, because IPFS would wait for it', async () => {
    const [one, two] = [leaf('one'), leaf('two')]
    const both = await above([one, two])
    expect(await rootsOf([one, both])).toEqual([])
    expect(await rootsOf([both, two])).toEqual([])
    expect(await rootsOf([one, both, two])).toEqual([both.cid.toString()])
  })

  it('include a large directory only if all entries are present, and decoding it yields to the event loop', async () => {
    const files = Array.from({ length: 2_000 }, (_, i) => leaf(String(i)))
    const directory = await above(files)
    let hasOtherRun = false
    setImmediate(() => {
      hasOtherRun = true
    })
    expect(await rootsOf([...files, directory])).toEqual([directory.cid.toString()])
    expect(hasOtherRun).toBe(true)
    for (const at of [0, 1_000, 1_999]) expect(await rootsOf([...files.toSpliced(at, 1), directory])).toEqual([])
    expect(await rootsOf([...files, { ...directory, data: directory.data.subarray(0, -1) }])).toEqual([])
  })

  it('are empty if a block cannot be decoded', async () => {
    const { data } = rawBlock('no dag-pb')
    expect(
      await rootsOf([{ cid: CID.createV1(dagPb.code, CID.parse(rawBlock('x').cid).multihash), data, below: [] }]),
    ).toEqual([])
  })
})
