import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { mkdtemp, open, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { keyOf } from '@cluster/connector-kit'
import type { Block, Clock } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { assert, onTestFinished, type TestContext, vi } from 'vitest'
import { Exchange } from '../src/embedded/exchange.ts'
import { GarbageCollector } from '../src/embedded/garbage-collector.ts'
import type { Repo } from '../src/embedded/repo.ts'
import type { StoredBlock } from '../src/embedded/store/stored-block.ts'

/** Creates a directory that is removed after the test. */
export const tempFolder = async (): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'embedded-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  return folder
}

/** Limits the size of the files that this process can write. */
export const limitFiles = (bytes: string) =>
  promisify(execFile)('prlimit', ['--pid', String(process.pid), `--fsize=${bytes}:unlimited`])

/** Mounts a small file system for the test, or skips the test. */
export const smallDisk = async (mebibytes: number, { skip }: Pick<TestContext, 'skip'>): Promise<string> => {
  const folder = await tempFolder()
  const { status, error, stderr } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${mebibytes}m`, 'tmpfs', folder])
  if (status !== 0) skip(`cannot mount a tmpfs: ${error?.message ?? String(stderr).trim()}`)
  onTestFinished(() => void execFileSync('umount', ['--lazy', folder]))
  return folder
}

/** Takes all free space of a small disk, with the file `other`. */
export const fillDisk = (disk: string): void => {
  try {
    for (;;) appendFileSync(join(disk, 'other'), Buffer.alloc(2 ** 20))
  } catch (err) {
    if (!(err instanceof Error && 'code' in err && err.code === 'ENOSPC')) throw err
  }
}

/** Spies on a method of all file handles until the test ends. */
export const spyOnFiles = async (method: 'read' | 'writev' | 'datasync') => {
  await using handle = await open(import.meta.filename)
  const spy = vi.spyOn(Object.getPrototypeOf(handle), method)
  onTestFinished(() => spy.mockRestore())
  return spy
}

export const packBytes = async (repoFolder: string): Promise<number> => {
  const packs = join(repoFolder, 'packs')
  const stats = await Promise.all(
    (await readdir(packs)).filter((name) => name.includes('.pack')).map((name) => stat(join(packs, name))),
  )
  return stats.reduce((sum, { size }) => sum + size, 0)
}

export const stored = ({ cid, data }: Block): StoredBlock => ({ key: keyOf(CID.parse(cid)), data })

export const sizesIn = async (repo: Repo, keys: readonly string[]) => (await repo.stats(keys)).map((stat) => stat?.size)

/** Collects garbage, frees its space, and returns the number of removed blocks. */
export const collect = async (repo: Repo): Promise<number> => {
  const { length } = await Array.fromAsync(new GarbageCollector(repo).collect(new AbortController().signal))
  await repo.sweeper.compact()
  return length
}

/** Makes a node treat every other node as that of a member, like an ordinary IPFS node. */
export function trustAll(node: Exchange | EmbeddedConnector): void {
  const exchange = node instanceof Exchange ? node : node.access
  assert(exchange instanceof Exchange)
  exchange.isTrusted = () => true
}

/** Starts an embedded node that is stopped after the test. Unless `config` has a `network`, it trusts all nodes. */
export const startNode = async (
  folder: string,
  config: Record<string, unknown> = {},
  clock: Clock = systemClock,
  onDoubt = () => {},
): Promise<EmbeddedConnector> => {
  const node = new EmbeddedConnector({
    config: embeddedConfig.parse({ folder, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'], ...config }),
    clock,
    log: new MemoryLogger(),
    onDoubt,
  })
  onTestFinished(() => node.stop())
  await node.start()
  if (config.network === undefined) trustAll(node)
  return node
}
