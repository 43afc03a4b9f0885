import { hash } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { fromDisk, isMissing, onDisk } from '@cluster/runtime/files'

interface GoFiles {
  /** Covers the names and sizes of the files. Unlike their times, those survive a copy of the directory. */
  readonly fingerprint: string
  /** In Unix milliseconds. Undefined if there are no files. */
  readonly lastWrite: number | undefined
}

const unlessMissing = (err: unknown): Promise<never> | undefined => (isMissing(err) ? undefined : Promise.reject(err))

/** Describes a data directory of a Go peer. Throws DISK_FAILED. */
export const scanGoFiles = (folder: string): Promise<GoFiles> =>
  onDisk(folder, async () => {
    // A raft log grows in large steps, so only the names of the snapshots below it tell two runs apart.
    const names = (await readdir(folder, { recursive: true })).sort()
    // A running Go peer may have deleted a file meanwhile.
    const stats = await Promise.all(names.map((name) => stat(join(folder, name)).catch(unlessMissing)))
    const lines = stats.map((file, i) => (file?.isFile() && file.size > 0 ? `${names[i]} ${file.size}\n` : ''))
    const times = stats.flatMap((file) => (file?.isFile() ? [Math.ceil(file.mtimeMs)] : []))
    return { fingerprint: hash('sha256', lines.join('')), lastWrite: times.sort((a, b) => a - b).at(-1) }
  })

/** Reads what an earlier start has recorded about Go's files, if anything. Throws DISK_FAILED. */
export const readRecord = (file: string): Promise<string | undefined> =>
  fromDisk(file, () => readFile(file, 'utf8').catch(unlessMissing))
