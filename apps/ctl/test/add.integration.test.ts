import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type BlockRef, ClusterError, type UploadPart } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { describe, expect, it, onTestFinished } from 'vitest'
import { isInterruption } from '../src/commands/upload-command.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

async function setUp(...files: string[]) {
  const root = mkdtempSync(join(tmpdir(), 'add-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), 'content')
  }
  const { api, host } = await startCluster()
  return { api, root, add: (...flags: string[]) => runProgram(['-l', host, 'add', '-r', ...flags, root]) }
}

describe('add -r', () => {
  it.each([[[]], [['-q']], [['-Q']], [['--json']]])(
    'with %j says how many hidden entries it skipped',
    async (flags) => {
      const { add } = await setUp('a', '.originals/b', '.originals/.c', 'sub/.d')
      const { stdout, stderr } = await add('--ignore', '.*', ...flags)
      expect(stderr).toBe('')
      expect(await add(...flags)).toEqual({ code: 0, stdout, stderr: 'skipped 2 hidden entries; use --hidden\n' })
    },
  )

  it('refuses two arguments with the same last name, which would be merged', async () => {
    const { add, root } = await setUp('shop/data/orders', 'wiki/data/pages')
    const { code, stdout, stderr } = await add(`${root}/shop/data`, `${root}/wiki/data/`)
    expect([code, stdout, stderr]).toEqual([1, '', expect.stringContaining('would both be stored as "data"')])
  })

  it('warns that an argument is a symbolic link, whose target is not stored', async () => {
    const { add, root } = await setUp('disk/a')
    symlinkSync('disk', join(root, 'link'))
    const { code, stderr } = await add('-Q', `${root}/link/`)
    expect([code, stderr]).toEqual([0, expect.stringMatching(/^warning: .*link\/ is a symbolic link.*\/disk\n$/)])
  })

  it('does not count entries that are ignored or added', async () => {
    const { add } = await setUp('.git/a', '.b', 'build/.c')
    expect((await add('--ignore', '.git', '--ignore', 'build')).stderr).toBe('skipped 1 hidden entry; use --hidden\n')
    expect(await add('--hidden')).toMatchObject({ code: 0, stderr: '' })
  })

  it('fails at an entry that IPFS cannot store, and says how to leave it out', async () => {
    const { add, root } = await setUp('a')
    execFileSync('mkfifo', [join(root, 'pipe')])
    const { code, stderr } = await add()
    expect(code).toBe(1)
    expect(stderr).toContain('pipe is neither a file, a directory nor a symbolic link. Fix: leave it out with --ignore')
    expect(await add('--ignore', 'pipe')).toMatchObject({ code: 0, stderr: '' })
  })
})

it.each([-1, 0])('add sends a block that the cluster has lost, and prints each entry once (%i)', async (early) => {
  const { api, root, add } = await setUp('a')
  writeFileSync(join(root, 'b'), Buffer.alloc(2 << 20))
  const sent: string[][] = []
  let lost: string | undefined
  Object.assign(api, {
    async missingBlocks(blocks: readonly BlockRef[]) {
      lost ??= blocks[0]?.cid
      return sent.length === 0 ? [] : [lost]
    },
    async *addBlocks(parts: AsyncIterable<UploadPart>) {
      const all = await Array.fromAsync(parts)
      const outputs = all.flatMap((part) => (part.type === 'output' ? [part.output] : []))
      sent.push(all.flatMap((part) => (part.type === 'block' ? [part.cid] : [])))
      // An error before the first line has a response of its own.
      yield* outputs.slice(0, early)
      if (!sent.flat().includes(lost ?? ''))
        throw new ClusterError('BAD_REQUEST', { why: 'any text', missingBlock: lost })
      yield* outputs.slice(early)
    },
  })
  const { code, stdout, stderr } = await add('-q')
  expect([code, sent.length, stdout.trim().split('\n').length]).toEqual([0, 2, 3])
  expect(stderr).toBe(`warning: the cluster could not supply block ${lost}, so the input is read again\n`)
})

it('add --replication sets both factors and overrides them, as in pin add', async () => {
  const { api, add } = await setUp('a')
  await add('--replication', '2', '--rmin', '1')
  expect(api.adds[0]?.options).toMatchObject({ replicationFactorMin: 2, replicationFactorMax: 2, recursive: true })
})

it.each([
  [0, undefined, true],
  [502, undefined, true],
  [503, 'STOPPED', true],
  [500, undefined, false],
  [500, 'BAD_REQUEST', false],
  [500, 'NOT_ENOUGH_PEERS', false],
  [507, 'PEER_FULL', false],
] as const)('an upload that fails with status %i and code %s is worth resuming: %s', (status, code, expected) => {
  expect(isInterruption(new RestError(status, 'failed', code))).toBe(expected)
})
