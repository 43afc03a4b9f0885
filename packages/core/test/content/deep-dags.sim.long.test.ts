import { blocks, directory, leaf, node, shard } from '@cluster/replica/harness'
import { beforeEach, expect, it } from 'vitest'
import { entriesAt } from '../../src/content/files.ts'
import { cbor, chain, cidsIn } from '../support/chains.ts'
import { bytesOf, counts, deps, open } from '../support/dags.ts'

const DEPTH = 20_000

beforeEach(() => {
  blocks.clear()
  counts.reads = 0
})

it('exports a long log as a CAR, and reads each block once', async () => {
  const root = chain(DEPTH, leaf('first'), (previous) => cbor({ previous }))
  expect(await cidsIn((await open(root)).car())).toEqual([...blocks.keys()].reverse())
  expect(counts.reads).toBe(DEPTH + 1)
})

it('reads a file whose parts form a chain', async () => {
  const digit = (level: number) => String(level % 10)
  const root = chain(DEPTH, leaf('0'), (below, level) =>
    node({ type: 'file', data: Buffer.from(digit(level)), blockSizes: [BigInt(level)] }, [['', below]]),
  )
  const text = Array.from({ length: DEPTH + 1 }, (_, offset) => digit(DEPTH - offset)).join('')
  expect(String(await bytesOf((await open(root)).file?.read({ start: 3, end: DEPTH + 1 })))).toBe(text.slice(3))
})

it('writes a tar of deeply nested directories', async () => {
  // The archive itself is quadratic in the depth, since each entry has its whole path.
  const depth = 5_000
  const root = chain(depth, leaf('bottom'), (below) => directory(['d', below], ['z', leaf('')]))
  const tar = await bytesOf((await open(root)).tar())
  expect(tar.includes(`${root}${'/d'.repeat(depth)}\0`)).toBe(true)
  expect(tar.toString('latin1', tar.length - 3 * 512).split('\0', 1)).toEqual([`${root}/z`])
})

it('lists and exports a directory whose shards form a chain', async () => {
  const depth = 5_000
  const root = chain(depth, shard(['00name', leaf('content')]), (below) => shard(['00', below]))
  expect(await Array.fromAsync(entriesAt(deps, `/ipfs/${root}`))).toMatchObject([[{ name: 'name', size: 7n }]])
  const dag = await open(root)
  expect((await bytesOf(dag.tar())).includes(`${root}/name\0`)).toBe(true)
  expect(await cidsIn(dag.car({ scope: 'entity' }))).toHaveLength(depth + 1)
})

it('resolves a path of many segments', async () => {
  const depth = 5_000
  const root = chain(depth, leaf('bottom'), (below) => directory(['d', below]))
  expect(String(await bytesOf((await open(`${root}${'/d'.repeat(depth)}`)).file?.read()))).toBe('bottom')
})
