import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import type { RecordStore } from './member-records.ts'

/** Stores one of `answers` for each peer. */
export function recordsFile<T extends string>(file: string, answers: readonly T[]): RecordStore<T> {
  const content = z.object({ peers: z.record(z.string(), z.literal(answers)) })
  return {
    read: async () => (await readJson(file, content))?.peers ?? {},
    write: (peers) => onDisk(file, () => writeDurably(file, `${JSON.stringify({ peers })}\n`)),
  }
}
