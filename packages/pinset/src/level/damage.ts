import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { logRecords } from './log-file.ts'
import { liveFiles } from './manifest.ts'
import { tableBlocks } from './table-file.ts'

/** The number of bytes to verify before yielding to the event loop. Verifying this many takes 2 to 5 ms. */
const BYTES_PER_YIELD = 128 * 1024

/**
 * Checks the files of a closed LevelDB. Returns a description of the corruption, or undefined if they are intact or
 * absent. LevelDB itself skips unreadable records and does not verify its tables. The last log may be truncated, as
 * happens when the process is killed during a write. Throws DISK_FAILED.
 */
export const damageIn = async (folder: string): Promise<string | undefined> => {
  const names = (await readdir(folder).catch(() => [])).filter((name) => /^(CURRENT|MANIFEST-\d+|\d+\.\w+)$/.test(name))
  if (names.length === 0) return undefined
  let file = 'CURRENT'
  const readFile = fileReader()
  const read = (name: string): Promise<Buffer> => {
    file = name
    return readFile(join(folder, name))
  }
  try {
    const current = (await read('CURRENT')).toString('latin1')
    if (!/^MANIFEST-\d+\n$/.test(current))
      throw new Error(`${JSON.stringify(current)} is not the name of a MANIFEST file`)
    const { tables, log } = liveFiles(await read(current.trimEnd()))
    const logs = names.filter((name) => name.endsWith('.log') && Number.parseInt(name, 10) >= log)
    logs.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    if (log > 0 && Number.parseInt(logs[0] ?? '', 10) !== log) return `the log ${log} is missing`
    for (const name of logs) {
      const isComplete = await runYielding(logRecords(await read(name)), (record) => record.length)
      if (!isComplete && name !== logs.at(-1)) throw new Error('the file is truncated')
    }
    for (const [number, size] of tables) {
      const name = names.find((name) => /\.(ldb|sst)$/.test(name) && Number.parseInt(name, 10) === number)
      if (name === undefined) return `the table ${number} is missing`
      const bytes = await read(name)
      if (bytes.length !== size) throw new Error(`the file has ${bytes.length} bytes instead of ${size}`)
      await runYielding(tableBlocks(bytes), (size) => size)
    }
    return undefined
  } catch (err) {
    const why = errorText(err)
    const code = err instanceof Error && 'code' in err ? err.code : undefined
    // EIO means a bad sector whose content is lost, so it counts as corruption.
    if (typeof code !== 'string' || code === 'ENOENT' || code === 'EIO' || code.startsWith('ERR_'))
      return `${file}: ${why}`
    throw new ClusterError('DISK_FAILED', { file: join(folder, file), why, isRead: true }, { cause: err })
  }
}

/**
 * Like `damageIn`, but for a LevelDB that is open. A file also looks corrupt while LevelDB is writing or deleting it,
 * so corruption is reported only if a second check gives the same result.
 */
export const damageInOpen = async (folder: string): Promise<string | undefined> => {
  const damage = await damageIn(folder)
  return damage !== undefined && damage === (await damageIn(folder)) ? damage : undefined
}

/**
 * Returns a function that reads files into one shared buffer, so a file's bytes are valid only until the next read.
 * With one buffer per file, a peer with a million pins would use 70 MB more, because malloc does not return that
 * memory.
 */
const fileReader = (): ((path: string) => Promise<Buffer>) => {
  let buffer = Buffer.alloc(0)
  return async (path) => {
    await using handle = await open(path)
    const { size } = await handle.stat()
    // Allocate an eighth more than needed, so that the buffer can be reused if the next table file is slightly larger.
    if (size > buffer.length) buffer = Buffer.allocUnsafeSlow(size + (size >> 3))
    let length = 0
    while (length < size) {
      const { bytesRead } = await handle.read(buffer, length, size - length, length)
      if (bytesRead === 0) break
      length += bytesRead
    }
    return buffer.subarray(0, length)
  }
}

/** Runs a generator to completion, yielding to the event loop periodically. */
const runYielding = async <T, R>(work: Generator<T, R>, sizeOf: (item: T) => number): Promise<R> => {
  let done = 0
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value
    done += sizeOf(next.value)
    if (done < BYTES_PER_YIELD) continue
    done = 0
    await yieldToEventLoop()
  }
}
