import { ClusterError, type ContentEntry, type FolderOptions, pinOf } from '@cluster/interface'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ReplayServer } from './replay.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const TOP = { name: '.', cid: A, size: 5n, dagSize: 5n, isFolder: true }
const FOLDER = { name: 'photos', cid: A, size: 1_234_567n, isFolder: true }
const FILE = { name: 'a\n\x1b[31m.txt', cid: A, size: 5n, isFolder: false }

async function serve(...chunks: readonly (ContentEntry | Error)[]) {
  const { api, clock, host } = await startCluster()
  const paths: string[] = []
  async function* entriesAt(path: string, { base }: FolderOptions) {
    paths.push(...(base ? [base] : []), path)
    for (const chunk of chunks) {
      if (chunk instanceof Error) throw chunk
      yield [chunk]
    }
  }
  Object.assign(api, { entriesAt })
  const diff = (...words: string[]) => runProgram(['-l', host, 'diff', ...words])
  return { api, clock, paths, diff, ls: (...words: string[]) => runProgram(['-l', host, 'ls', ...words]) }
}

describe('ls', () => {
  it('prints a line for each entry, with its name escaped', async () => {
    const { ls, paths } = await serve(FOLDER, FILE)
    expect(await ls(`${A}/ü #1 `)).toEqual({
      code: 0,
      stdout: `dir    1.2 MB  ${A}  photos\nfile      5 B  ${A}  a\\n\\u001b[31m.txt\n`,
      stderr: '',
    })
    expect(paths).toEqual([`/ipfs/${A}/ü #1 `])
  })

  it('prints exact names and sizes as JSON', async () => {
    const { ls } = await serve(FILE)
    expect(JSON.parse((await ls('--json', A)).stdout)).toEqual({ name: FILE.name, cid: A, size: 5, folder: false })
  })

  it('prints entries as they arrive, and fails if the listing is cut short', async () => {
    const { ls } = await serve(FOLDER, new ClusterError('IPFS_FAILED', { why: 'a block is missing' }))
    expect(await ls(A)).toMatchObject({ code: 2, stdout: expect.stringMatching(/photos\n.*a block is missing/s) })
  })

  it.each([[[]], [['-r']]])('%j names what the peer cannot read, lists the rest, and exits with 6', async (flags) => {
    const bad = [{ ...TOP, name: 'bad', isFolder: false }, TOP].map((entry) => ({ ...entry, error: 'no copy' }))
    const { ls } = await serve(TOP, ...bad, { ...TOP, name: 'z' })
    expect(await ls(...flags, A)).toEqual({
      code: 6,
      stdout: `dir       5 B  ${A}  z\n`,
      stderr: expect.stringMatching(/^not listed: bad: no copy\nnot listed: some entries of \.: no copy\n.* 2 entries/),
    })
  })

  it('shows modes, times and links in a pipe only with --long', async () => {
    const link = { ...TOP, name: 'd/l', isFolder: false, target: 'a\n', mtime: { secs: 86_400, nsecs: 1 } }
    const { ls } = await serve(TOP, { ...TOP, name: 'd', mode: 0o750 }, link)
    expect((await ls('-r', A)).stdout).toBe(`dir       5 B  ${A}  d\nfile      5 B  ${A}  d/l\n`)
    vi.stubEnv('TZ', 'America/Chicago')
    expect((await ls('-r', '--long', A)).stdout.split('\n')).toEqual([
      `dir   0750      5 B  -                          ${A}  d`,
      `link  -         5 B  1970-01-01 18:00:00-06:00  ${A}  d/l -> a\\n`,
      '',
    ])
  })

  it('needs exactly one path', async () => {
    const { ls, paths } = await serve()
    expect(await ls()).toMatchObject({ code: 1, stderr: expect.stringContaining('"pin ls"') })
    expect(await ls(A, A)).toMatchObject({ code: 1 })
    expect(paths).toEqual([])
  })

  it('says that a Go peer cannot list directories', async () => {
    const go = new ReplayServer({ tls: false })
    const port = await go.start()
    onTestFinished(() => go.stop())
    expect(await runProgram(['-l', `/ip4/127.0.0.1/tcp/${port}`, 'ls', A])).toMatchObject({
      code: 2,
      stdout: expect.stringContaining('cannot list directories: it is a Go peer or an older release'),
    })
  })
})

describe('diff', () => {
  it('marks each path that differs', async () => {
    const changes = ['added', 'removed', 'modified', 'metadata'] as const
    const { diff, paths } = await serve(
      TOP,
      ...changes.map((change, i) => ({ ...TOP, name: `${i}`, isFolder: i === 0, change })),
    )
    expect(await diff(`${B}/a&b`, A)).toEqual({ code: 0, stdout: '+  0/\n-  1\nM  2\nU  3\n', stderr: '' })
    expect(paths).toEqual([`/ipfs/${B}/a&b`, `/ipfs/${A}`])
  })

  it('compares a path in the last two versions of a name', async () => {
    const { api, clock, diff, paths } = await serve(TOP, { ...TOP, name: 'd', change: 'added' })
    await api.pin(pinOf(A, { name: 'docs' }))
    expect(await diff('docs')).toMatchObject({ code: 1, stderr: expect.stringContaining('no earlier version') })
    await clock.advance(2_000)
    await api.pin(pinOf(B, { name: 'docs' }))
    expect(JSON.parse((await diff('--json', 'docs/x')).stdout)).toMatchObject({ name: 'd', change: 'added' })
    expect(paths).toEqual([`/ipfs/${A}/x`, `/ipfs/${B}/x`])
  })

  it.each([[[]], [[FILE]]])('does not take a plain listing for "no changes"', async (entries) => {
    const { diff } = await serve(...entries)
    expect(await diff(A, B)).toMatchObject({ code: 2, stdout: expect.stringContaining('older release') })
  })
})
