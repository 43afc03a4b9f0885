import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import { type AdminRecord, type AdminStateStore, adminRecord } from './admin-states.ts'

const content = z.strictObject({ format: z.literal(1), notes: z.array(adminRecord) })

/**
 * Whether a record pauses or limits moves. Releases before 1.1.0 reject a file that has one of these kinds, and would
 * lose the other records with it.
 */
const isThrottle = ({ what }: AdminRecord): boolean => what === 'pause' || what === 'limit'

/**
 * Stores the admin records (drain, maintenance and so on) in `upkeep.json`, and the pause and the limit in
 * `moves.json`. The files live in the raft directory because the records apply only to the cluster whose raft log is
 * stored there.
 */
export const adminStateFile = (folder: string): AdminStateStore => {
  const [ofPeers, moves] = [join(folder, 'upkeep.json'), join(folder, 'moves.json')]
  return {
    read: async () => [...(await read(ofPeers)), ...(await read(moves))],
    async write(records) {
      const { throttles, others = [] } = Object.groupBy(records, (record) =>
        isThrottle(record) ? 'throttles' : 'others',
      )
      await write(ofPeers, others)
      await (throttles === undefined ? rm(moves, { force: true }) : write(moves, throttles))
    },
  }
}

const read = async (file: string): Promise<readonly AdminRecord[]> => (await readJson(file, content))?.notes ?? []

const write = (file: string, notes: AdminRecord[]): Promise<void> =>
  onDisk(file, () => writeDurably(file, `${JSON.stringify({ format: 1, notes } satisfies z.input<typeof content>)}\n`))
