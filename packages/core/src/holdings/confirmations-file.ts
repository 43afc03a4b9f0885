import { join } from 'node:path'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import type { ConfirmationStore } from './last-confirmed.ts'

const content = z.object({
  peers: z.array(z.object({ peer: z.string(), at: z.number(), lacking: z.array(z.string()) })),
})

/** Stores what the absent members have last confirmed in `absent-replicas.json`, in the data directory of their cluster. */
export function confirmationsFile(folder: string): ConfirmationStore {
  const file = join(folder, 'absent-replicas.json')
  return {
    read: async () => (await readJson(file, content))?.peers ?? [],
    write: (peers) => onDisk(file, () => writeDurably(file, `${JSON.stringify({ peers })}\n`)),
  }
}
