import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isClusterError } from '@cluster/interface'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import { type AdminRecord, type AdminStateStore, adminRecord } from './admin-states.ts'

const content = z.strictObject({ format: z.literal(1), notes: z.array(adminRecord) })

/**
 * Stores the admin records (drain, maintenance and so on) in `upkeep.json`. The file lives in the raft directory because
 * the records apply only to the cluster whose raft log is stored there.
 */
export const adminStateFile = (folder: string): AdminStateStore => {
  const file = join(folder, 'upkeep.json')
  return { read: () => read(file), write: (records) => write(file, [...records]) }
}

/** Releases 1.1.0 to 1.3.0 keep the pause and the limit of moves in a file of their own, but read them from either. */
export async function mergeMovesFile(folder: string): Promise<void> {
  const moves = join(folder, 'moves.json')
  if (!existsSync(moves)) return
  const store = adminStateFile(folder)
  try {
    await store.write([...(await store.read()), ...(await read(moves))])
  } catch (err) {
    // The records of a corrupt file come back with the other peers' pings.
    if (!isClusterError(err, 'DATA_DAMAGED')) throw err
  }
  await onDisk(moves, () => rm(moves))
}

const read = async (file: string): Promise<readonly AdminRecord[]> => (await readJson(file, content))?.notes ?? []

const write = (file: string, notes: AdminRecord[]): Promise<void> =>
  onDisk(file, () => writeDurably(file, `${JSON.stringify({ format: 1, notes } satisfies z.input<typeof content>)}\n`))
