import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import { onDisk, writeDurably, writeStream } from '@cluster/runtime/files'
import * as z from 'zod'
import type { QuarantineStore } from '../session/quarantine.ts'

const content = z.object({ index: z.number(), majority: z.array(z.string()), file: z.string().optional() })

/**
 * Stores the files of a peer whose pinset has diverged. The marker file `diverged.json` is inside the raft directory,
 * so it is discarded together with the diverged pinset. The backup of the pins is outside that directory. `state
 * cleanup` therefore does not move the backup, and the path that was shown to the operator stays valid.
 */
export function quarantineFiles(folder: string): QuarantineStore & { forget(): Promise<void> } {
  const marker = join(folder, 'diverged.json')
  return {
    async read() {
      try {
        const { file, ...rest } = content.parse(JSON.parse(await readFile(marker, 'utf8')))
        return file !== undefined && existsSync(file) ? { ...rest, file } : rest
      } catch (err) {
        if (err instanceof Error && 'code' in err && err.code === 'ENOENT') return undefined
        throw new ClusterError('DATA_DAMAGED', { file: marker, offset: 0, why: errorText(err) }, { cause: err })
      }
    },
    write: (divergence) => onDisk(marker, () => writeDurably(marker, `${JSON.stringify(divergence)}\n`)),
    async savePins(backup, time) {
      const file = `${resolve(folder)}.diverged-${time.replace(/[-:.]/g, '')}.json`
      await writeStream(backup, file)
      return file
    },
    forget: () => onDisk(marker, () => rm(marker, { force: true })),
  }
}
