import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ClusterError } from '@cluster/interface'
import { isMissing, onDisk, syncPath, writeDurably } from '@cluster/runtime/files'
import type { EmbeddedConfig } from './config.ts'

/** The ID lies beside the blocks, which outlast both the node's key and the index. */
const ID_FILE = 'packs/ID'
/** The name of a repository that only releases without IDs have used. */
const UNKNOWN = 'unknown'

async function readId(repo: string): Promise<string | undefined> {
  const file = join(repo, ID_FILE)
  const id = existsSync(file) ? (await onDisk(file, () => readFile(file, 'latin1'))).trim() : ''
  return /^[0-9a-f]{16}$/.test(id) ? id : undefined
}

/**
 * Returns the ID of the repository in the directory `repo`. A replacement always gets a new one, so an ID that has been
 * given up is never expected again. Throws DISK_FAILED.
 */
export async function identify(repo: string, isReplacement: boolean): Promise<string> {
  const stored = await readId(repo)
  if (stored !== undefined && !isReplacement) return stored
  const id = randomBytes(8).toString('hex')
  await onDisk(repo, async () => {
    await writeDurably(join(repo, ID_FILE), `${id}\n`)
    // The directories may be new, and must not be lost once the peer has recorded the ID.
    for (const folder of [repo, dirname(repo)]) await syncPath(folder)
  })
  return id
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
  const exists = names.some((name) => /^(CURRENT|packs)$|\.(ldb|log)$/.test(name))
  if (expected === UNKNOWN ? exists : (await readId(repo)) === expected) return { isReplaced: false }
  if (replaces === expected) return { isReplaced: true }
  throw new ClusterError('WRONG_REPOSITORY', { folder, expected, isMissing: !exists })
}
