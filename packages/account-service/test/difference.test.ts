import { createImporter } from '@cluster/importer'
import type { AddSource } from '@cluster/interface'
import { leaf, put, blocks as stored } from '@cluster/replica/harness'
import { parseCid } from '@cluster/runtime/forms'
import { file, upload } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { differenceOf } from '../src/difference.ts'

type Files = Readonly<Record<string, string>>

let reads = 0
const disk: Parameters<typeof differenceOf>[0] = {
  signal: new AbortController().signal,
  ipfs: {
    async blockGet(cid) {
      reads++
      return stored.get(cid) ?? Promise.reject(new Error(`${cid} is missing`))
    },
    blockSizes: async (cids) => cids.map((cid) => stored.get(cid)?.length),
  },
}

async function dagOf(files: Files, rawLeaves = true) {
  const sources: AddSource[] = Object.keys(files)
    .sort()
    .map((path) => file(`docs/${path}`, files[path] ?? ''))
  const blocks = new Map<string, number>()
  const importFiles = createImporter({ cidVersion: 1, rawLeaves, chunker: 'size-8', maxFileLinks: 3 })
  const [root] = await importFiles(upload(...sources), {
    async put(cid, data) {
      stored.set(cid.toString(), data)
      blocks.set(cid.toString(), data.length)
    },
    async emit() {},
  })
  return { cid: root?.cid ?? '', size: root?.size, blocks }
}
type Dag = Awaited<ReturnType<typeof dagOf>>

const addedBy = (dag: Dag, base: Dag): number =>
  [...dag.blocks].reduce((sum, [cid, bytes]) => sum + (base.blocks.has(cid) ? 0 : bytes), 0)

const folder = (path: string, count: number): Files =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`${path}/${i % 10}/${i}`, `${count} ${i}`]))

it('finds at least the new blocks of any change, and the true size', async () => {
  const path = fc.tuple(fc.constantFrom('', 'a/', 'b/', 'a/c/'), fc.constantFrom('x', 'y', 'z')).map((p) => p.join(''))
  const content = fc.array(fc.constantFrom('11111111', '22222222', '3'), { maxLength: 12 }).map((p) => p.join(''))
  const files = fc.dictionary(path, content, { minKeys: 1 })
  const property = fc.property(files, files, fc.boolean(), async (first, changes, rawLeaves) => {
    const [base, dag] = [await dagOf(first, rawLeaves), await dagOf({ ...first, ...changes }, rawLeaves)]
    for (const [from, to] of [
      [base, dag],
      [dag, base],
    ] as const) {
      const { added, size } = await differenceOf(disk, to.cid, from.cid)
      expect([added >= addedBy(to, from), size]).toEqual([true, to.size])
    }
  })
  await fc.assert(property, { numRuns: 40 })
})

it.each<[string, Files, Files, number]>([
  [
    'a line is appended',
    { log: 'first line of a log, and then some more' },
    { log: 'first line of a log, and then some more text' },
    12,
  ],
  ['a folder is renamed', folder('old', 200), folder('new', 200), 3],
  ['a folder moves down', folder('old', 200), folder('x/y/old', 200), 20],
  ['a folder moves up', folder('x/y/old', 200), folder('old', 200), 20],
])('if %s, only the new blocks count, and unchanged folders are not read', async (_, before, after, readsMax) => {
  const rest = folder('photos', 500)
  const [base, dag] = [await dagOf({ ...rest, ...before }), await dagOf({ ...rest, ...after })]
  reads = 0
  expect(await differenceOf(disk, dag.cid, base.cid)).toEqual({ added: addedBy(dag, base), size: dag.size })
  expect(reads).toBeLessThanOrEqual(readsMax)
})

const nodeOf = (...links: readonly (readonly [string, number | undefined])[]): string => {
  const Links = links.map(([cid, Tsize], i) => ({
    Name: `${i}`,
    Hash: parseCid(cid),
    ...(Tsize !== undefined && { Tsize }),
  }))
  return put(dagPb.code, dagPb.encode({ Links })).toString()
}
const sizeOf = (cid: string) => stored.get(cid)?.length ?? 0
const [big, other] = [leaf('x'.repeat(1_000)).toString(), leaf('other').toString()]

it.each<[string, () => string]>([
  ['a link to a new block', () => nodeOf([big, 1_000], [other, 1])],
  ['a link to a block of the base', () => nodeOf([big, 1], [other, 5])],
  ['the second link to a block', () => nodeOf([other, 5], [other, 0])],
  ['a link without a size', () => nodeOf([other, undefined])],
  ['a link below a true one', () => nodeOf([nodeOf([other, 0]), sizeOf(nodeOf([other, 0]))])],
])('a false size in %s is found', async (_, root) => {
  expect(await differenceOf(disk, root(), nodeOf([big, 1_000]))).toMatchObject({ size: undefined })
})

it('the new blocks count with their real sizes, whatever their links declare', async () => {
  const root = nodeOf([big, 0], [other, 5])
  expect((await differenceOf(disk, root, nodeOf([other, 5]))).added).toBe(sizeOf(root) + 1_000)
})

it('a missing block or another codec is an error, not a size', async () => {
  const missing = leaf('missing').toString()
  stored.delete(missing)
  await expect(differenceOf(disk, nodeOf([missing, 7]), undefined)).rejects.toThrow('missing')
  const cbor = put(0x71, Uint8Array.of(0xa0)).toString()
  await expect(differenceOf(disk, nodeOf([cbor, 1]), undefined)).rejects.toThrow('another codec')
})
