import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import { writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import { type AdminStateStore, adminRecord } from './admin-states.ts'

const content = z.strictObject({ format: z.literal(1), notes: z.array(adminRecord) })

/**
 * Stores the admin records (drain, maintenance and so on) in `upkeep.json`. The file lives in the raft directory
 * because the records apply only to the cluster whose raft log is stored there.
 */
export const adminStateFile = (folder: string): AdminStateStore => {
  const file = join(folder, 'upkeep.json')
  return {
    async read() {
      try {
        return content.parse(JSON.parse(await readFile(file, 'utf8'))).notes
      } catch (err) {
        if (err instanceof Error && 'code' in err && err.code === 'ENOENT') return []
        throw new ClusterError('DATA_DAMAGED', { file, offset: 0, why: errorText(err) }, { cause: err })
      }
    },
    async write(notes) {
      try {
        await writeDurably(
          file,
          `${JSON.stringify({ format: 1, notes: [...notes] } satisfies z.input<typeof content>)}\n`,
        )
      } catch (err) {
        throw new ClusterError('DISK_FAILED', { file, why: errorText(err) }, { cause: err })
      }
    },
  }
}
