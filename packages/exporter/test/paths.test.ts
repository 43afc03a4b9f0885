import { Readable } from 'node:stream'
import { createImporter } from '@cluster/importer'
import * as fc from 'fast-check'
import { UnixFS } from 'ipfs-unixfs'
import { walkPath } from 'ipfs-unixfs-exporter'
import type { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { resolvePath } from '../src/index.ts'
import { blocks, directory, document, get, leaf } from './blocks.ts'

it('finds each name of any directory, and no other', async () => {
  const name = fc.string({ unit: 'grapheme', minLength: 1 }).filter((text) => !text.includes('/'))
  await fc.assert(
    fc.property(fc.uniqueArray(name, { minLength: 1, maxLength: 5 }), async ([absent, ...names]) => {
      const root = directory(Object.fromEntries(names.map((one) => [one, leaf(one)])))
      for (const one of names) expect((await resolvePath(get, `/ipfs/${root}/${one}`)).cid.equals(leaf(one))).toBe(true)
      await expect(resolvePath(get, `/ipfs/${root}/${absent}`)).rejects.toMatchObject({ code: 'PATH_NOT_FOUND' })
    }),
  )
})

it('finds every name of a sharded directory', async () => {
  const names = Array.from({ length: 1200 }, (_, i) => `${i}é`.padEnd(200, '.'))
  const options = { chunker: 'size-262144', layout: 'balanced', cidVersion: 1, hashFunction: 'sha2-256' } as const
  const files = names.map((path) => ({ type: 'file', path, content: Readable.from([Buffer.from(path)]) }))
  const roots = await createImporter({ ...options, rawLeaves: true, wrap: true, progress: false })(
    Readable.from(files),
    {
      put: async (cid, data) => void blocks.set(cid.toString(), data),
      emit: async () => {},
    },
  )
  const root = `/ipfs/${roots.at(-1)?.cid}`
  const levels = new Set<number>()
  for (const name of names) {
    const found = await resolvePath(get, `${root}/${name}`)
    expect(Buffer.from(await get(found.cid)).toString()).toBe(name)
    levels.add(found.blocks.length)
  }
  expect([...levels].sort()).toEqual(expect.arrayContaining([1, 2, 3]))
  await expect(resolvePath(get, `${root}/absent`)).rejects.toMatchObject({ code: 'PATH_NOT_FOUND' })
})

it.each([8, 16, 1024])('chooses the same shard as ipfs-unixfs-exporter, with a fanout of %i', async (fanout) => {
  const data = new UnixFS({
    type: 'hamt-sharded-directory',
    fanout: BigInt(fanout),
    hashType: 0x22n,
    data: Uint8Array.of(1),
  })
  const prefix = (bucket: number) =>
    bucket
      .toString(16)
      .toUpperCase()
      .padStart((fanout - 1).toString(16).length, '0')
  const shard = (below: (bucket: number) => CID) =>
    directory(Object.fromEntries(Array.from({ length: fanout }, (_, i) => [prefix(i), below(i)])), data)
  const bottom = (label: string) => directory({ [`${prefix(0)}name`]: leaf(label) }, data)
  const top = shard((i) => (fanout > 16 ? bottom(`${i}`) : shard((j) => bottom(`${i}.${j}`))))
  const path = `/ipfs/${top}/name`
  const store = {
    async *get(cid: { toString(): string }) {
      yield await get(cid)
    },
  }
  const expected = (await Array.fromAsync(walkPath(path, store))).at(-1)?.cid.toString()
  expect((await resolvePath(get, path)).cid.toString()).toBe(expected)
})

it('follows links in a document, and says if a path ends inside it', async () => {
  const folder = directory({ f: leaf('x') })
  const root = document({ a: { b: { '/': folder.toString() } } })
  const { steps, isInside } = await resolvePath(get, `/ipfs/${root}/a/b/f`)
  expect(steps.map(({ cid, depth }) => `${depth} ${cid}`)).toEqual([`0 ${root}`, `2 ${folder}`, `3 ${leaf('x')}`])
  expect(isInside).toBe(false)
  expect(await resolvePath(get, `/ipfs/${root}/a`)).toMatchObject({ isInside: true })
  await expect(resolvePath(get, `/ipfs/${root}/a/c`)).rejects.toMatchObject({ code: 'PATH_NOT_FOUND' })
})
