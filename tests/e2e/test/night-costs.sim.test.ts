import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { InFlight } from '@cluster/core/harness'
import { BlockSender } from '@cluster/replica/harness'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { ctlOk } from '../src/outage/ctl.ts'
import { MemoryPeers } from '../src/outage/memory-peers.ts'

let peers: MemoryPeers
const at = (path: string) => join(peers.folder, path)

async function ok(...words: string[]): Promise<string> {
  // The end of the command removes the stub.
  vi.stubEnv('XDG_CACHE_HOME', at('cache'))
  return (await peers.run(() => ctlOk(peers.members[0] ?? expect.unreachable(), words))).trim()
}

function write(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(at(path)), { recursive: true })
  writeFileSync(at(path), content)
}

/** The number of blocks that a command builds, and asks the cluster about. */
async function builtBy(...words: string[]): Promise<number> {
  const asked = vi.spyOn(BlockSender.prototype, 'missingBlocks')
  await ok(...words)
  const built = asked.mock.calls.flatMap(([blocks]) => blocks).length
  asked.mockRestore()
  return built
}

beforeAll(async () => {
  peers = await MemoryPeers.start()
})
afterAll(() => peers[Symbol.asyncDispose]())

it('save builds only the directories above a change, and the version comes back', async () => {
  // On virtual time, every file would look as if it were still being written.
  const now = vi.mocked(Date.now).getMockImplementation()
  vi.mocked(Date.now).mockReturnValue(performance.timeOrigin + 3_600_000)
  onTestFinished(() => void vi.mocked(Date.now).mockImplementation(now ?? expect.unreachable()))
  write('docs/large', Buffer.alloc(1_100_000, 'large'))
  for (let i = 0; i < 30; i++) write(`docs/${i % 3}/${i}/file`, `${i}`)
  await ok('save', at('docs'))
  write('docs/0/0/file', 'changed')
  // A leaf, its parent, and three directories.
  expect(await builtBy('save', at('docs'))).toBe(5)
  await ok('get', '-o', at('copy'), 'docs')
  for (let i = 0; i < 30; i++) expect(readFileSync(at(`copy/${i % 3}/${i}/file`), 'utf8')).toBe(i ? `${i}` : 'changed')
})

it('files add builds only the shards of a large directory that it changes', async () => {
  const name = (i: number) => String(i).padEnd(250, '.')
  for (let i = 0; i < 950; i++) write(`many/${name(i)}`, 'same')
  await ok('add', '-r', '--keep=2', '--name=many', at('many'))
  write('many/new', 'new')
  expect(await builtBy('files', 'add', '--wait', at('many/new'), 'many/')).toBeLessThanOrEqual(4)
  const listed = (await ok('ls', '--json', 'many')).match(/"name"/g)
  expect([listed?.length, await ok('cat', 'many/new')]).toEqual([readdirSync(at('many')).length, 'new'])
})

it('a version reserves no room on the peers that have its predecessor', async () => {
  const add = vi.spyOn(InFlight.prototype, 'add')
  onTestFinished(() => add.mockRestore())
  const reserved: number[] = []
  for (const night of ['first', 'second']) {
    write('thrice/file', night.padEnd(1_000))
    await ok('save', '--replication=3', at('thrice'))
    reserved.push(add.mock.calls.reduce((sum, [holders, bytes = 0]) => sum + holders.length * bytes, 0))
    add.mockClear()
  }
  expect(reserved).toEqual([3_000, 0])
})
