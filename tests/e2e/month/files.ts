import { createCipheriv } from 'node:crypto'
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import type { SeededRandom } from '@cluster/testkit'

/** The files of a folder by their paths. A single file has the empty path. */
export type Files = ReadonlyMap<string, Buffer>

/** Each day changes at least this much of the folder, which both `save` and restic store. */
export const DAILY_BYTES = 2_000_000

/** The mount point of an external disk in the folder. It has too little of the folder to be missed by its size. */
export const DISK = 'photos'
const PHOTOS = 3
/** The file that others try to read. */
export const SECRET_FILE = 'passwords'

/** Seeded bytes, faster than `random.bytes`. */
export const noise = (random: SeededRandom, length: number): Buffer =>
  createCipheriv('aes-128-ctr', random.bytes(16), Buffer.alloc(16)).update(Buffer.alloc(length))

/** One day's work: a database is rewritten, a diary grows, notes come and go, and an old file may come back. */
export function changed(random: SeededRandom, files: Files, earlier: Files | undefined): Files {
  const next = new Map(files)
  next.set('mail/inbox.db', noise(random, DAILY_BYTES + random.int(0, 300_000)))
  next.set('diary', Buffer.concat([files.get('diary') ?? noise(random, 600_000), noise(random, random.int(1, 30_000))]))
  next.set(SECRET_FILE, Buffer.from(noise(random, 32).toString('hex')))
  for (let n = 0; n < PHOTOS; n++) if (files.size === 0) next.set(`${DISK}/${n}.jpg`, noise(random, 200_000))
  next.set('.settings', noise(random, random.int(0, 100)))
  for (let edits = random.int(2, 8); edits > 0; edits--) {
    const path = `notes/${random.int(1, 3)}/${random.int(1, 8)}.txt`
    if (random.chance(0.25)) next.delete(path)
    else next.set(path, noise(random, random.int(0, 20_000)))
  }
  // The cluster may be deleting the blocks of that file at this very time.
  const old = earlier?.get('mail/inbox.db')
  if (old !== undefined && random.chance(0.3)) next.set('mail/restored.db', old)
  else next.delete('mail/restored.db')
  return next
}

/** Touches only the files that differ, since a backup skips the others by their times. */
export async function writeChanges(folder: string, before: Files, after: Files): Promise<void> {
  for (const path of before.keys()) if (!after.has(path)) await rm(join(folder, path))
  for (const [path, data] of after) {
    if (before.get(path) === data) continue
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), data)
  }
}

export async function pathsIn(root: string): Promise<readonly string[]> {
  if ((await stat(root)).isFile()) return ['']
  const entries = await readdir(root, { recursive: true, withFileTypes: true })
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => relative(root, join(parentPath, name)))
}

/** Describes the first difference between a download and what was stored. */
export async function differenceOf(root: string, files: Files): Promise<string | undefined> {
  const paths = await pathsIn(root)
  const odd = [...paths, ...files.keys()].find((path) => paths.includes(path) !== files.has(path))
  if (odd !== undefined) return `"${odd}" is ${files.has(odd) ? 'missing' : 'extra'}`
  for (const [path, data] of files) if (!data.equals(await readFile(join(root, path)))) return `"${path}" differs`
  return undefined
}
