import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { openRereadable, type Rereadable } from '@cluster/runtime/rereadable'
import { beforeEach, expect, it, vi } from 'vitest'

const TEXT = 'a line\n'.repeat(100_000)
const textOf = async (input: Rereadable) => Buffer.concat(await Array.fromAsync(input.read())).toString()
const stdinOf =
  (...chunks: string[]) =>
  () =>
    Readable.from(chunks.map((chunk) => Buffer.from(chunk)))

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'rereadable-'))
  await mkdir(join(root, 'tmp'))
  vi.stubEnv('TMPDIR', join(root, 'tmp'))
  return async () => {
    vi.unstubAllEnvs()
    await rm(root, { recursive: true })
  }
})

it.each(['-', '/dev/stdin'])('%s is read twice, and has no temporary file that a kill could leave', async (path) => {
  await using input = await openRereadable(path, stdinOf(TEXT, 'end'))
  expect(input).toMatchObject({ name: 'stdin', isStdin: true })
  expect(await textOf(input)).toBe(`${TEXT}end`)
  expect(await readdir(tmpdir())).toEqual([])
  expect(await textOf(input)).toBe(`${TEXT}end`)
})

it('a named pipe is read twice', async () => {
  const path = join(root, 'fifo')
  execFileSync('mkfifo', [path])
  const writing = writeFile(path, TEXT)
  await using input = await openRereadable(path)
  expect([await textOf(input), await textOf(input)]).toEqual([TEXT, TEXT])
  await writing
})

it('a reader that stops early loses nothing for the next one', async () => {
  await using input = await openRereadable('-', stdinOf('a', 'b', 'c'))
  for await (const _ of input.read()) break
  expect(await textOf(input)).toBe('abc')
})

it('a file replaced between two reads still yields the verified content', async () => {
  const path = join(root, 'file')
  await writeFile(path, TEXT)
  await using input = await openRereadable(path)
  expect(await textOf(input)).toBe(TEXT)
  await writeFile(`${path}.new`, 'other')
  await rename(`${path}.new`, path)
  expect(await textOf(input)).toBe(TEXT)
})

it('reports a missing file, a directory, and an unwritable temporary directory', async () => {
  await expect(openRereadable(join(root, 'none'))).rejects.toThrow(/no such file.*none/)
  await expect(openRereadable(root)).rejects.toThrow(`${root} is a directory`)
  vi.stubEnv('TMPDIR', join(root, 'none'))
  await expect(openRereadable('-', stdinOf('a'))).rejects.toThrow(/cannot spool stdin to .*none.*set TMPDIR/)
})
