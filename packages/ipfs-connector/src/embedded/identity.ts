import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ClusterError } from '@cluster/interface'
import { fromDisk, isMissing, onDisk, syncPath, writeDurably } from '@cluster/runtime/files'
import type { EmbeddedConfig } from './config.ts'

/** The ID lies beside the blocks, which outlast both the node's key and the index. */
const ID_FILE = 'packs/ID'
/** The name of a repository that has no ID, because only releases before 1.2.0 have used it. */
const UNKNOWN = 'unknown'
/** As the value of `replaces`, declares the storage ephemeral. */
const ANY = 'any'

const namesIn = (folder: string): Promise<string[]> =>
  fromDisk(folder, () =>
    readdir(folder).catch((err: unknown) => {
      if (isMissing(err)) return []
      throw err
    }),
  )

async function readId(repo: string): Promise<string | undefined> {
  const file = join(repo, ID_FILE)
  const id = existsSync(file) ? (await fromDisk(file, () => readFile(file, 'utf8'))).trim() : ''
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

/** See `IpfsConnector.expectRepository`. An ID in `replaces` never excuses the loss of the next repository. */
export async function expectRepository(
  { folder, replaces = '' }: EmbeddedConfig,
  expected = UNKNOWN,
): Promise<{ isReplaced: boolean }> {
  const repo = join(folder, 'repo')
  const names = [...(await namesIn(repo)), ...(await namesIn(join(repo, 'packs')))]
  const exists = names.some((name) => /^CURRENT$|\.(ldb|log|pack)$/.test(name))
  if (expected === UNKNOWN ? exists : (await readId(repo)) === expected) return { isReplaced: false }
  if ([expected.toLowerCase(), ANY].includes(replaces.trim().toLowerCase())) return { isReplaced: true }
  const fix = `mount its disk, or correct ipfs_connector.embedded.folder. To go on without that repository, as on a new disk, start once with CLUSTER_EMBEDDED_REPLACES=${expected} (ipfs_connector.embedded.replaces). On ephemeral storage, leave CLUSTER_EMBEDDED_REPLACES=${ANY} set`
  throw new ClusterError('WRONG_REPOSITORY', { folder, expected, isMissing: !exists }, { fix })
}
