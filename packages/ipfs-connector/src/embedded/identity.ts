import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError } from '@cluster/interface'
import { isMissing, onDisk, writeDurably } from '@cluster/runtime/files'
import type { EmbeddedConfig } from './config.ts'

/** The ID is not the node's peer ID, because a repository outlasts the node's key, and a key can outlast its repository. */
const ID_FILE = 'ID'
/** The name of a repository that only releases without IDs have used. */
const UNKNOWN = 'unknown'

async function readId(repo: string): Promise<string | undefined> {
  const file = join(repo, ID_FILE)
  const id = existsSync(file) ? (await onDisk(file, () => readFile(file, 'latin1'))).trim() : ''
  return /^[0-9a-f]{16}$/.test(id) ? id : undefined
}

/** Returns the ID of the repository in the directory `repo`, which gets `id` if it has none. Throws DISK_FAILED. */
export async function identify(repo: string, id = randomBytes(8).toString('hex')): Promise<string> {
  const stored = await readId(repo)
  if (stored === undefined) await onDisk(repo, () => writeDurably(join(repo, ID_FILE), `${id}\n`))
  return stored ?? id
}

/** See `IpfsConnector.expectRepository`. `replaces` names one repository, so it never excuses the loss of the next. */
export async function expectRepository(
  { folder, replaces }: EmbeddedConfig,
  expected = UNKNOWN,
): Promise<{ isReplaced: boolean }> {
  const repo = join(folder, 'repo')
  const names = await onDisk(repo, () =>
    readdir(repo).catch((err: unknown): string[] => {
      if (isMissing(err)) return []
      throw err
    }),
  )
  const hasDatabase = names.some((name) => /^CURRENT$|\.(ldb|log)$/.test(name))
  const exists = hasDatabase || names.includes('packs') || names.includes(ID_FILE)
  const id = await readId(repo)
  // Whoever deletes the index to have it rebuilt may delete the ID with it.
  const isExpected = expected === UNKNOWN || (id === undefined ? !hasDatabase : id === expected)
  if (exists && isExpected) return { isReplaced: false }
  if (replaces === expected) return { isReplaced: true }
  throw new ClusterError('WRONG_REPOSITORY', { folder, expected, isMissing: !exists })
}
