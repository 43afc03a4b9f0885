import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import type { Takedown, TakedownApi } from '@cluster/interface'
import { expect, it, onTestFinished, vi } from 'vitest'
import { takedownPath } from '../src/takedowns.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const CID = 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354'
const RULES = Array.from({ length: 30_000 }, (_, i) => `/ipfs/${CID}/${i}\n`).join('')

async function start() {
  const { api, host } = await startCluster()
  const calls: string[][] = []
  const done = (
    call: string[],
    takedown: { path: string } | { list: string; cid: string; rules: number },
  ): Takedown => {
    calls.push(call)
    return { reason: call[0] === 'block' ? (call[2] ?? '') : '', createdAt: 1, ...takedown }
  }
  const takedowns: TakedownApi = {
    list: async () => [done([], { path: `/ipfs/${CID}/\x1b[2J` }), done([], { list: 'bad', cid: CID, rules: 2 })],
    block: async (path, { reason = '' } = {}) => done(['block', path, reason], { path }),
    unblock: async (path) => done(['unblock', path], { path }),
    importList: async (list, body) => done(['import', list, await text(body)], { list, cid: CID, rules: 1 }),
    removeList: async (list) => done(['remove', list], { list, cid: CID, rules: 1 }),
  }
  Object.assign(api, { takedowns })
  const folder = mkdtempSync(join(tmpdir(), 'ctl-denylist-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const ctl = (...words: string[]) => runProgram(['--host', host, 'denylist', ...words])
  const importOf = (content: string | Buffer | undefined) => {
    if (content !== undefined) writeFileSync(join(folder, 'list'), content)
    return ctl('import', join(folder, 'list'), '--name', 'bad')
  }
  return { calls, ctl, importOf, takedowns }
}

it.each([
  [CID, `/ipfs/${CID}`],
  [`/ipfs/${CID}/100% a%20b`, `/ipfs/${CID}/100% a%20b`],
  [`https://example.net/ipfs/${CID}/a%20b%2520.pdf?download=true#page`, `/ipfs/${CID}/a b%20.pdf`],
  [`http://${CID}.ipfs.localhost:8080/`, `/ipfs/${CID}`],
  ['https://Blog.example.net:8443/caf%C3%A9', '/ipns/blog.example.net/café'],
  ['http://blog.ipfs.example.org/leak.txt', '/ipns/blog.ipfs.example.org/leak.txt'],
  ['https://example.org/a/%2A', '/ipns/example.org/a/%2A'],
  ['https://my--site-org.ipns.example.net/a', '/ipns/my-site.org/a'],
])('%s is the path %s', (given, path) => {
  expect(takedownPath(given)).toBe(path)
})

it('a URL is one takedown, with a warning if the peer finds no site, no file or an outdated member', async () => {
  const { ctl, takedowns } = await start()
  const add = () => ctl('add', 'https://blog.example.net/a')
  const found = { path: '/ipns/blog.example.net/a', reason: '', createdAt: 1, site: { account: 'admin', name: 'blog' } }
  const block = vi.spyOn(takedowns, 'block').mockResolvedValueOnce({ ...found, files: [CID] })
  expect(await add()).toMatchObject({ code: 0, stderr: '' })
  expect(block.mock.calls.map(([path]) => path)).toEqual([found.path])
  expect((await add()).stderr).toContain('found no site')
  block.mockResolvedValueOnce({ ...found, files: [] })
  expect((await add()).stderr).toContain('no content at this path')
})

it('paths are blocked and unblocked, and none if one is invalid', async () => {
  const { ctl, calls } = await start()
  expect((await ctl('add', CID, 'ftp://example.org/a')).stderr).toContain('is not a CID')
  expect((await ctl('add', CID, '--reason', 'ticket 7')).stdout).toMatch(/^\/ipfs\/\w+ \| .* \| Reason: ticket 7\n$/)
  await ctl('rm', 'https://example.org/a')
  expect((await ctl('rm', CID, '--list', 'bad')).code).toBe(1)
  await ctl('rm', '--list', 'bad')
  expect(calls).toEqual([
    ['block', `/ipfs/${CID}`, 'ticket 7'],
    ['unblock', '/ipns/example.org/a'],
    ['remove', 'bad'],
  ])
})

it('a removal warns if the content stays blocked', async () => {
  const { ctl, takedowns } = await start()
  expect(await ctl('rm', CID)).toMatchObject({ code: 0, stderr: '' })
  const path = `/ipfs/${CID}`
  vi.spyOn(takedowns, 'unblock').mockResolvedValue({ path, reason: '', createdAt: 1, stillBlocked: path })
  expect(await ctl('rm', CID)).toMatchObject({ code: 0, stderr: expect.stringContaining(`still blocks "${path}"`) })
})

it('the listing has paths and lists, without control characters', async () => {
  const { stdout } = await (await start()).ctl('ls')
  expect(stdout).toContain(`List: bad | 2 rules | ${CID}`)
  expect(stdout).not.toContain('\x1b')
})

it('a list arrives whole from a file or the standard input, with or without gzip', async () => {
  const { ctl, importOf, calls } = await start()
  await importOf(RULES)
  await importOf(gzipSync(RULES))
  const [first = 0, ...rest] = gzipSync(RULES)
  const chunks = Readable.from([Buffer.of(first), Buffer.from(rest)])
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(chunks as never)
  onTestFinished(() => stdin.mockRestore())
  await ctl('import', '-', '--name', 'bad')
  expect(calls.map(([, name, body]) => [name, body === RULES])).toEqual(Array(3).fill(['bad', true]))
})

it.each([
  ['missing', undefined, 'no such file'],
  ['empty', '', 'the list is empty'],
  ['cut short', gzipSync(RULES).subarray(0, -100), 'unexpected end of file'],
])('a file that is %s replaces no list', async (_, content, why) => {
  const { importOf, calls } = await start()
  expect(await importOf(content)).toMatchObject({ code: 1, stderr: expect.stringContaining(why) })
  expect(calls).toEqual([])
})
