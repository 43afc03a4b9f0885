import { hash } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { CrdtFolder } from '@cluster/consensus-crdt'
import { isMissing, onDisk, writeDurably } from '@cluster/runtime/files'

/** Holds the fingerprint of Go's datastore at this peer's last start. An import replaces it together with the DAG. */
const fileIn = (folder: CrdtFolder): string => join(folder.path, 'go-datastore')

export const unlessMissing = (err: unknown): Promise<never> | undefined =>
  isMissing(err) ? undefined : Promise.reject(err)

/** Covers the names and sizes of the files. Unlike their times, those survive a copy of the directory. */
function fingerprintOf(datastore: string): Promise<string> {
  const lineOf = async (name: string) => {
    // A running Go peer may have deleted the file meanwhile.
    const stats = await stat(join(datastore, name)).catch(unlessMissing)
    return stats?.isFile() && stats.size > 0 ? `${name} ${stats.size}\n` : ''
  }
  return onDisk(datastore, async () => {
    const lines = await Promise.all((await readdir(datastore)).sort().map(lineOf))
    return hash('sha256', lines.join(''))
  })
}

/** Whether a Go program has used its datastore since this peer's last start. */
export async function hasGoRunSince(folder: CrdtFolder, datastore: string): Promise<boolean> {
  const noted = await onDisk(fileIn(folder), () => readFile(fileIn(folder), 'utf8').catch(unlessMissing))
  return noted !== undefined && noted !== (await fingerprintOf(datastore))
}

/** Call this at each start. If Go has run meanwhile, the peer counts as never synced from now on. */
export async function noteGoDatastore(folder: CrdtFolder, datastore: string): Promise<void> {
  await folder.create()
  if (await hasGoRunSince(folder, datastore)) await folder.markUnsynced()
  const fingerprint = await fingerprintOf(datastore)
  await onDisk(folder.path, () => writeDurably(fileIn(folder), fingerprint))
}
