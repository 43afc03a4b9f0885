import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sizeHintsOf } from '@cluster/importer/disk'
import { SeededRandom } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ignoreRulesOf } from '../src/ignore-rules.ts'
import { totalSizeOf } from '../src/upload-size.ts'

const MIB = 1024 * 1024
const DAG = { format: 'unixfs', chunker: 'size-262144' } as const

it('the size hint and the total of an add count the files that are uploaded', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'upload-size-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'sub'))
  const files = { large: 1_000_000, 'sub/small': 7, '.hidden': 100, 'ignored.log': 1_000 }
  for (const [name, bytes] of Object.entries(files)) await writeFile(join(folder, name), Buffer.alloc(bytes))
  await symlink('large', join(folder, 'link'))
  const options = { recursive: true, hidden: false, ignores: ignoreRulesOf([{ text: '*.log' }], []).ignores }
  expect(await sizeHintsOf([`${folder}/`], options, DAG)).toEqual({ sizeHint: 1_000_007 })
  expect(await sizeHintsOf([join(folder, 'sub')], options, DAG)).toEqual({})
  const { signal } = new AbortController()
  expect(await totalSizeOf([folder, join(folder, '.hidden')], options, signal)).toBe(1_000_107)
  expect(await totalSizeOf([folder, 'http://127.0.0.1:1/file'], options, signal)).toBeUndefined()
  expect(await totalSizeOf([folder], options, AbortSignal.abort())).toBeUndefined()
})

it.each<[string, (data: Buffer) => Buffer[], number]>([
  ['random data', (data) => [data], 12],
  ['duplicate files', (data) => [data, data], 12],
  ['a sparse image', (data) => [Buffer.concat([data, Buffer.alloc(16 * MIB)])], 0],
])('the distinct size of %s is a lower bound', async (_, filesOf, leastMib) => {
  const folder = await mkdtemp(join(tmpdir(), 'upload-size-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  for (const [i, data] of filesOf(randomBytes(16 * MIB)).entries()) await writeFile(join(folder, `${i}`), data)
  const random = new SeededRandom(1)
  using _random = vi.spyOn(Math, 'random').mockImplementation(() => random.next())
  using _clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  const { distinctSize } = await sizeHintsOf([folder], { hidden: false }, DAG)
  expect(distinctSize).toBeGreaterThanOrEqual(leastMib * MIB)
  expect(distinctSize).toBeLessThanOrEqual(16 * MIB)
})
