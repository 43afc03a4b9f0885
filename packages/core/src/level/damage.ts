import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { logRecords } from './log-file.ts'
import { liveFiles } from './manifest.ts'
import { tableBlocks } from './table-file.ts'

/** So many bytes are checked at once, which takes 2 to 5 ms. */
const BYTES_AT_ONCE = 128 * 1024

/**
 * What is wrong with the files of a LevelDB that is not open; undefined if nothing is wrong, or there are no files.
 * LevelDB itself skips records that it cannot read, and does not check its tables. The end of the last log may be
 * missing, if the process was killed while it wrote. Throws DISK_FAILED.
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
    if (!/^MANIFEST-\d+\n$/.test(current)) throw new Error(`${JSON.stringify(current)} names no MANIFEST`)
    const { tables, log } = liveFiles(await read(current.trimEnd()))
    const logs = names.filter((name) => name.endsWith('.log') && Number.parseInt(name, 10) >= log)
    logs.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    if (log > 0 && Number.parseInt(logs[0] ?? '', 10) !== log) return `the log ${log} is missing`
    for (const name of logs) {
      const isWhole = await inTurns(logRecords(await read(name)), (record) => record.length)
      if (!isWhole && name !== logs.at(-1)) throw new Error('its end is missing')
    }
    for (const [number, size] of tables) {
      const name = names.find((name) => /\.(ldb|sst)$/.test(name) && Number.parseInt(name, 10) === number)
      if (name === undefined) return `the table ${number} is missing`
      const bytes = await read(name)
      if (bytes.length !== size) throw new Error(`it has ${bytes.length} of ${size} bytes`)
      await inTurns(tableBlocks(bytes), (size) => size)
    }
    return undefined
  } catch (err) {
    const why = errorText(err)
    const code = err instanceof Error && 'code' in err ? err.code : undefined
    // EIO means a bad sector, whose content is lost. So it counts as damage.
    if (typeof code !== 'string' || code === 'ENOENT' || code === 'EIO' || code.startsWith('ERR_'))
      return `${file}: ${why}`
    throw new ClusterError('DISK_FAILED', { file: join(folder, file), why }, { cause: err })
  }
}

/**
 * As `damageIn`, for a LevelDB that is open. Files that LevelDB is just writing or deleting look damaged, too, so the
 * folder is checked twice.
 */
export const damageInOpen = async (folder: string): Promise<string | undefined> => {
  const damage = await damageIn(folder)
  return damage !== undefined && damage === (await damageIn(folder)) ? damage : undefined
}

/**
 * Reads files into one buffer, so the bytes of a file are valid until the next is read. With a buffer for each table,
 * a peer with a million pins would keep 70 MB more: the allocator does not return them.
 */
const fileReader = (): ((path: string) => Promise<Buffer>) => {
  let room = Buffer.alloc(0)
  return async (path) => {
    await using handle = await open(path)
    const { size } = await handle.stat()
    // Tables differ a little in size.
    if (size > room.length) room = Buffer.allocUnsafeSlow(size + (size >> 3))
    let length = 0
    while (length < size) {
      const { bytesRead } = await handle.read(room, length, size - length, length)
      if (bytesRead === 0) break
      length += bytesRead
    }
    return room.subarray(0, length)
  }
}

/** Runs a generator to its end, and lets other work have its turn in between. */
const inTurns = async <T, R>(work: Generator<T, R>, sizeOf: (item: T) => number): Promise<R> => {
  let done = 0
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value
    done += sizeOf(next.value)
    if (done < BYTES_AT_ONCE) continue
    done = 0
    await yieldToEventLoop()
  }
}
