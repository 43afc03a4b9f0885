import { rawBlock } from '@cluster/ipfs-connector/testing'
import { SeededRandom } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { describe, expect, it } from 'vitest'
import { partsWithLinks } from '../src/dag/links.ts'
import { Tops } from '../src/kubo/hold.ts'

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

const topsOf = async (nodes: readonly Node[]): Promise<string[]> => {
  const tops = new Tops()
  for (const { cid, data } of nodes) await tops.add(cid, data)
  return tops.all().map(String).toSorted()
}

it('the parts of any bytes are these bytes, in their order', async () => {
  const { cid, data } = await above(Array.from({ length: 2_000 }, (_, i) => leaf(String(i))))
  const random = new SeededRandom(11)
  for (let round = 0; round < 200; round++) {
    const damaged = Uint8Array.from(data.subarray(0, random.int(0, data.length)))
    for (let n = random.int(0, 50); n > 0; n--) damaged[random.int(0, damaged.length)] = random.int(0, 255)
    expect(Buffer.concat([...partsWithLinks(cid, damaged)]).equals(damaged)).toBe(true)
  }
})

describe('what is held of an import', () => {
  it('are its roots, in whatever order its blocks come, and however often', async () => {
    const random = new SeededRandom(7)
    for (let round = 0; round < 50; round++) {
      const nodes = Array.from({ length: random.int(1, 10) }, (_, i) => leaf(`${round} ${i}`))
      for (let i = random.int(0, 20); i > 0; i--)
        nodes.push(await above(Array.from({ length: random.int(1, 4) }, () => random.pick(nodes))))
      const linked = new Set(nodes.flatMap(({ below }) => below.map(({ cid }) => cid.toString())))
      const roots = [...new Set(nodes.map(({ cid }) => cid.toString()))].filter((cid) => !linked.has(cid)).toSorted()
      expect(await topsOf(nodes)).toEqual(roots)
      expect(await topsOf(nodes.toReversed())).toEqual(roots)
      expect(await topsOf(shuffled([...nodes, ...nodes], random))).toEqual(roots)
    }
  })

  it('is nothing when a part is missing: IPFS would wait for it', async () => {
    const [one, two] = [leaf('one'), leaf('two')]
    const both = await above([one, two])
    expect(await topsOf([one, both])).toEqual([])
    expect(await topsOf([both, two])).toEqual([])
    expect(await topsOf([one, both, two])).toEqual([both.cid.toString()])
  })

  it('is a large directory only if none of its entries is missing, and other work goes on while it is read', async () => {
    const files = Array.from({ length: 2_000 }, (_, i) => leaf(String(i)))
    const directory = await above(files)
    let hasOtherRun = false
    setImmediate(() => {
      hasOtherRun = true
    })
    expect(await topsOf([...files, directory])).toEqual([directory.cid.toString()])
    expect(hasOtherRun).toBe(true)
    for (const at of [0, 1_000, 1_999]) expect(await topsOf([...files.toSpliced(at, 1), directory])).toEqual([])
    expect(await topsOf([...files, { ...directory, data: directory.data.subarray(0, -1) }])).toEqual([])
  })

  it('is nothing when a block cannot be read', async () => {
    const { data } = rawBlock('no dag-pb')
    expect(
      await topsOf([{ cid: CID.createV1(dagPb.code, CID.parse(rawBlock('x').cid).multihash), data, below: [] }]),
    ).toEqual([])
  })
})
