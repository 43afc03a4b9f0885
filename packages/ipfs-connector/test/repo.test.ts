import { cp, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { isClusterError } from '@cluster/interface'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { NEEDS_LINUX } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import type { StoredBlock } from '../src/embedded/sizes.ts'
import { limitFiles, tempFolder } from './nodes.ts'

const blockOf = (text: string): StoredBlock => {
  const { cid, data } = rawBlock(text)
  return { key: keyOf(CID.parse(cid)), data }
}

it('accepts back-to-back writes', async () => {
  const repo = await Repo.open(join(await tempFolder(), 'repo'), Number.MAX_SAFE_INTEGER)
  onTestFinished(() => repo.close())
  const blocks = ['a', 'b', 'c'].map(blockOf)
  for (const block of blocks) await repo.put([block])
  expect(repo.size).toBe(3)
})

it('finishes pending writes before closing', async () => {
  const folder = join(await tempFolder(), 'repo')
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
  const put = repo.put([blockOf('a')])
  await repo.close()
  await put
  await expect(repo.put([blockOf('b')])).rejects.toSatisfy((err) => isClusterError(err, 'STOPPED'))
  const again = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
  expect(again.size).toBe(1)
  await again.close()
})

it('blocks stored after a full disk survive a crash', NEEDS_LINUX, async () => {
  const folder = await tempFolder()
  const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
  const [before, during, after] = ['before', 'during', 'after'].map(blockOf)
  if (!before || !during || !after) throw new Error('three blocks')
  await repo.put([before])
  const log = (await readdir(join(folder, 'repo'))).find((name) => name.endsWith('.log')) ?? ''
  const { size } = await stat(join(folder, 'repo', log))
  // Let the next write succeed partially, as on a disk that fills up.
  await limitFiles(String(size + 10))
  try {
    await expect(repo.put([during])).rejects.toSatisfy((err) => isClusterError(err, 'IPFS_READ_ONLY'))
    expect(await repo.has(before.key)).toBe(true)
  } finally {
    await limitFiles('unlimited')
  }
  await repo.put([after])
  await cp(join(folder, 'repo'), join(folder, 'killed'), { recursive: true })
  await repo.close()

  const killed = await Repo.open(join(folder, 'killed'), Number.MAX_SAFE_INTEGER)
  expect(await Promise.all([before, during, after].map(({ key }) => killed.has(key)))).toEqual([true, false, true])
  expect(killed.size).toBe(before.data.length + after.data.length)
  await killed.close()
})

it(
  'writes succeed once space is freed, even if a table could not be written in the meantime',
  NEEDS_LINUX,
  async () => {
    const repo = await Repo.open(join(await tempFolder(), 'repo'), Number.MAX_SAFE_INTEGER)
    onTestFinished(() => repo.close())
    // Write more data than fits in LevelDB's memtable, so that the next write flushes the memtable to a table.
    const before = Array.from({ length: 5 }, (_, i) => blockOf(`${i}`.repeat(1_000_000)))
    for (const block of before) await repo.put([block])
    let stored = 0
    await limitFiles('1000000')
    try {
      const fill = async () => {
        for (;;) await repo.put([blockOf(`while it is full ${stored}`)]).then(() => stored++)
      }
      await expect(fill()).rejects.toSatisfy((err) => isClusterError(err, 'IPFS_READ_ONLY'))
      for (const { key } of before) expect(await repo.has(key)).toBe(true)
    } finally {
      await limitFiles('unlimited')
    }
    const after = blockOf('after')
    const { size } = repo
    await Promise.all([repo.put([after]), repo.putPin('a', -1), repo.putPin('b', -1)])
    expect(repo.size).toBe(size + after.data.length)
    expect(await repo.pin('b')).toMatchObject({ cid: 'b', depth: -1, isSuspect: false })
    for (const { key } of [...before, after]) expect(await repo.has(key)).toBe(true)
  },
)
