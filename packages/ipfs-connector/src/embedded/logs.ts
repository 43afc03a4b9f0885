import { open, readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'

/** Headroom for the small files that LevelDB writes when it opens. */
const SPARE_BYTES = 1024 * 1024

/**
 * Fsyncs all of LevelDB's write-ahead logs. LevelDB's `sync` option only covers the current log: older logs are closed
 * without an fsync, yet are needed until their contents have been written to a table.
 */
export const syncLogs = async (folder: string): Promise<void> => {
  await Promise.all((await logsOf(folder)).map(syncFile))
}

/** Throws if there is too little free space to open LevelDB, which flushes its logs to tables when it opens. */
export const assertFreeSpace = async (folder: string): Promise<void> => {
  const logs = await Promise.all((await logsOf(folder)).map((file) => stat(file)))
  const needed = logs.reduce((sum, { size }) => sum + size, SPARE_BYTES)
  const free = await freeBytesIn(folder)
  if (free < needed) throw new Error(`the disk is full: ${free} bytes are free, but ${needed} are needed`)
}

export const freeBytesIn = async (folder: string): Promise<number> => {
  const { bavail, bsize } = await statfs(folder)
  return bavail * bsize
}

const logsOf = async (folder: string): Promise<string[]> =>
  (await readdir(folder)).filter((name) => name.endsWith('.log')).map((name) => join(folder, name))

const syncFile = async (file: string): Promise<void> => {
  // `r+` is needed on Windows: only a file that is open for writing can be synced.
  const handle = await open(file, 'r+').catch((err) => {
    // LevelDB deleted the log because its contents are now in a durable table.
    if (err.code === 'ENOENT') return undefined
    throw err
  })
  try {
    await handle?.datasync()
  } finally {
    await handle?.close()
  }
}
