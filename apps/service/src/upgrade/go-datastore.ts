import { join } from 'node:path'
import type { CrdtFolder } from '@cluster/consensus-crdt'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { readRecord, scanGoFiles } from './go-files.ts'

/** Holds the fingerprint of Go's datastore at this peer's last start. An import replaces it together with the DAG. */
const fileIn = (folder: CrdtFolder): string => join(folder.path, 'go-datastore')

/** Whether a Go program has used its datastore since this peer's last start. */
export async function hasGoRunSince(folder: CrdtFolder, datastore: string): Promise<boolean> {
  const noted = await readRecord(fileIn(folder))
  return noted !== undefined && noted !== (await scanGoFiles(datastore)).fingerprint
}

/** Call this at each start. If Go has run meanwhile, the peer counts as never synced from now on. */
export async function noteGoDatastore(folder: CrdtFolder, datastore: string): Promise<void> {
  await folder.create()
  if (await hasGoRunSince(folder, datastore)) await folder.markUnsynced()
  const { fingerprint } = await scanGoFiles(datastore)
  await onDisk(folder.path, () => writeDurably(fileIn(folder), fingerprint))
}
