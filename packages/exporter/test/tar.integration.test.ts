import { execFileSync } from 'node:child_process'
import type { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { nodeOf, tarOf } from '../src/index.ts'
import { directory, get, leaf } from './blocks.ts'

it('puts a file named ../a into the parent directory of a tar, but never outside it or over another entry', async () => {
  const pathsIn = async (cid: CID, allowsParentNames = true) => {
    const tar = tarOf(get, nodeOf({ cid, bytes: await get(cid) }), new Date(0), { allowsParentNames })
    const listed = execFileSync('tar', ['-tf', '-'], {
      input: Buffer.concat(await Array.fromAsync(tar)),
      encoding: 'utf8',
    })
    return listed
      .trim()
      .split('\n')
      .map((path) => path.replace(String(cid), '').replace(/\/$/, ''))
  }
  const d = directory({ '../a': leaf('1'), b: leaf('2') })
  expect(await pathsIn(directory({ d }))).toEqual(['', '/d', '/a', '/d/b'])
  await expect(pathsIn(directory({ d }), false)).rejects.toThrow('unsafe name')
  await expect(pathsIn(d)).rejects.toThrow('unsafe name')
  await expect(pathsIn(directory({ a: leaf('0'), d }))).rejects.toThrow('two entries')
  await expect(pathsIn(directory({ d: directory({ '../link/a': leaf('1') }) }))).rejects.toThrow('unsafe name')
})
