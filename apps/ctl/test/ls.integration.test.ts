import { ClusterError, type ContentEntry } from '@cluster/interface'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ReplayServer } from './replay.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const FOLDER = { name: 'photos', cid: A, size: 1_234_567n, isFolder: true }
const FILE = { name: 'a\n\x1b[31m.txt', cid: A, size: 5n, isFolder: false }

async function serve(...chunks: readonly (ContentEntry | Error)[]) {
  const { api, host } = await startCluster()
  const paths: string[] = []
  async function* entriesAt(path: string) {
    paths.push(path)
    for (const chunk of chunks) {
      if (chunk instanceof Error) throw chunk
      yield [chunk]
    }
  }
  Object.assign(api, { entriesAt })
  return { paths, ls: (...words: string[]) => runProgram(['-l', host, 'ls', ...words]) }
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
