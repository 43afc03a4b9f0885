import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import type { RecordStore } from './member-records.ts'

/** Stores one of `answers` for each peer. An answer that only another release knows counts as no record. */
export function recordsFile<T extends string>(file: string, answers: readonly T[]): RecordStore<T> {
  const content = z.object({ peers: z.record(z.string(), z.string()) })
  const isKnown = (record: [string, string]): record is [string, T] => answers.some((answer) => answer === record[1])
  return {
    read: async () => Object.fromEntries(Object.entries((await readJson(file, content))?.peers ?? {}).filter(isKnown)),
    write: (peers) => onDisk(file, () => writeDurably(file, `${JSON.stringify({ peers })}\n`)),
  }
}
