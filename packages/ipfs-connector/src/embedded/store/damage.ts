import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClassicLevel, type DatabaseOptions } from 'classic-level'

/**
 * Matches the line that LevelDB adds to its LOG file when it drops recent writes that it cannot read. LevelDB starts a
 * new LOG file each time it opens.
 */
const DROPPED = /: dropping \d+ bytes; .*/

/**
 * Opens a LevelDB, repairing it first if files are missing or corrupt. Unreadable records are lost; LevelDB does not
 * report that, so this function detects it. `onDamage` is called before the repair, which can be slow.
 */
export async function openAndRepair<V>(
  folder: string,
  options: DatabaseOptions<string, V>,
  onDamage: (why: string) => void,
): Promise<ClassicLevel<string, V>> {
  const missing = await findMissingFile(folder)
  if (missing !== undefined) {
    onDamage(missing)
    await ClassicLevel.repair(folder)
  }
  // Creating a `ClassicLevel` already starts to open the database, so any repair must be done before this line.
  const db = new ClassicLevel<string, V>(folder, options)
  try {
    await db.open()
  } catch (err) {
    const { cause } = err instanceof Error ? err : {}
    if (!isCorruption(cause)) throw err
    onDamage(cause.message)
    await ClassicLevel.repair(folder)
    await db.open()
    return db
  }
  if (missing !== undefined) return db
  const log = await readFile(join(folder, 'LOG'), 'utf8')
  const [dropped] = DROPPED.exec(log) ?? []
  if (dropped !== undefined) onDamage(dropped.slice(2))
  return db
}

export const isCorruption = (err: unknown): err is Error =>
  err instanceof Error && 'code' in err && err.code === 'LEVEL_CORRUPTION'

/**
 * Describes which required LevelDB file is missing, if any. Without CURRENT, LevelDB would delete the other files and
 * start with an empty database.
 */
const findMissingFile = async (folder: string): Promise<string | undefined> => {
  const names = await readdir(folder).catch((): string[] => [])
  if (!names.some((name) => /\.(ldb|sst|log)$/.test(name))) return undefined
  const current = await readFile(join(folder, 'CURRENT'), 'latin1').catch(() => '')
  if (!current.endsWith('\n') || !names.includes(current.trimEnd())) return 'CURRENT does not point to a MANIFEST file'
  return names.some((name) => name.endsWith('.log')) ? undefined : 'the write-ahead log is missing'
}
