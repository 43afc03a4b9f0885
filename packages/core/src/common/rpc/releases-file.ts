import { join } from 'node:path'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import type { ReleaseStore } from './member-releases.ts'
import { RELEASES } from './release.ts'

const content = z.object({ peers: z.record(z.string(), z.enum(RELEASES)) })

/** Stores the members' releases in `peer-releases.json`, in the data directory of their cluster. */
export function releasesFile(folder: string): ReleaseStore {
  const file = join(folder, 'peer-releases.json')
  return {
    read: async () => (await readJson(file, content))?.peers ?? {},
    write: (peers) => onDisk(file, () => writeDurably(file, `${JSON.stringify({ peers })}\n`)),
  }
}
