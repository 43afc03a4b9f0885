import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import { onDisk, writeDurably, writeStream } from '@cluster/runtime/files'
import * as z from 'zod'
import type { QuarantineStore } from './quarantine.ts'

const content = z.object({ index: z.number(), majority: z.array(z.string()), file: z.string().optional() })

/**
 * The note is in the raft folder, so that it goes with the pinset that it is about. The pins are saved beside the
 * folder, so that `state cleanup` leaves them where the note has said.
 */
export function quarantineFiles(folder: string): QuarantineStore & { forget(): Promise<void> } {
  const note = join(folder, 'diverged.json')
  return {
    async read() {
      try {
        const { file, ...rest } = content.parse(JSON.parse(await readFile(note, 'utf8')))
        return file !== undefined && existsSync(file) ? { ...rest, file } : rest
      } catch (err) {
        if (err instanceof Error && 'code' in err && err.code === 'ENOENT') return undefined
        throw new ClusterError('DATA_DAMAGED', { file: note, offset: 0, why: errorText(err) }, { cause: err })
      }
    },
    write: (divergence) => onDisk(note, () => writeDurably(note, `${JSON.stringify(divergence)}\n`)),
    async savePins(backup, time) {
      const file = `${resolve(folder)}.diverged-${time.replace(/[-:.]/g, '')}.json`
      await writeStream(backup, file)
      return file
    },
    forget: () => onDisk(note, () => rm(note, { force: true })),
  }
}
