import { join } from 'node:path'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import type { TrustedTimeStore } from './steady-clock.ts'

const DATE_MAX = 8.64e15
const content = z.object({
  now: z.number().nonnegative().max(DATE_MAX),
  doubt: z.object({ aheadMs: z.number(), leftMs: z.number().nonnegative() }).optional(),
})

/** Stores the last trusted time in `clock.json` in the raft directory. */
export function trustedTimeFile(folder: string): TrustedTimeStore {
  const file = join(folder, 'clock.json')
  return {
    read: () => readJson(file, content),
    write: (time) => onDisk(file, () => writeDurably(file, `${JSON.stringify(time)}\n`)),
  }
}
