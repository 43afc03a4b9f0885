import { randomUUID } from 'node:crypto'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import type { Index } from '@cluster/raft'
import { makeFolder, syncPath, writeDurably } from '@cluster/runtime/files'
import { ClassicLevel } from 'classic-level'
import { damageIn, damageInOpen } from '../level/damage.ts'
import { readMeta } from './pin-level.ts'
import type { Level, NewStore, StateStores } from './stores.ts'

/** This file has the name of the folder in use. */
const POINTER = 'CURRENT'
/**
 * Memory in which LevelDB sorts records while a new store is filled. With its usual 4 MiB it sorts most of them twice
 * more.
 */
const FILL_BUFFER = 32 * 1024 * 1024
const GENERATION = /^\d{8}$/
/**
 * This file names the start of the operating system in which the store was opened. It is deleted when all of the store
 * is on disk.
 */
const BOOT = 'BOOT'

/**
 * The LevelDB stores of one folder. Each has a folder with a number of eight digits; `CURRENT` says which one is in
 * use.
 */
export const levelStores = (folder: string): StateStores => {
  const opened = new Map<Level, string>()

  const openLevel = async (name: string, fresh: boolean): Promise<Level> => {
    const path = join(folder, name)
    const level = new ClassicLevel<Uint8Array, Uint8Array>(path, {
      keyEncoding: 'view',
      valueEncoding: 'view',
      ...(fresh && { writeBufferSize: FILL_BUFFER }),
    })
    try {
      await level.open({ createIfMissing: fresh, errorIfExists: fresh })
    } catch (err) {
      throw openError(path, err)
    }
    opened.set(level, path)
    return level
  }

  const retire = async (level: Level): Promise<void> => {
    const path = opened.get(level)
    opened.delete(level)
    await level.close()
    if (path !== undefined) await rm(path, { recursive: true, force: true })
  }

  /** Closes the store, and waits until all of it is on disk. LevelDB does not do that for the older of its log files. */
  const closeSynced = async (level: Level, path: string): Promise<void> => {
    await level.close()
    opened.delete(level)
    for (const file of await readdir(path)) await syncPath(join(path, file))
    await syncPath(path)
  }

  const adopt = async (level: Level, name: string): Promise<Level> => {
    await closeSynced(level, join(folder, name))
    const current = await openLevel(name, false)
    try {
      await writeDurably(join(folder, POINTER), `${name}\n`)
    } catch (err) {
      opened.delete(current)
      await current.close()
      throw err
    }
    return current
  }

  const create = async (): Promise<NewStore> => {
    const name = nextName(await generations(folder))
    const level = await openLevel(name, true)
    return { level, adopt: () => adopt(level, name), discard: () => discard(level, name) }
  }

  const discard = async (level: Level, name: string): Promise<void> => {
    await retire(level)
    await rm(join(folder, name), { recursive: true, force: true })
  }

  /** Opens a store. If it is damaged, deletes it, and gives undefined. */
  const openWhole = async (name: string, onLoss: (why: string) => void): Promise<Level | undefined> => {
    let level: Level | undefined
    let damage = await damageIn(join(folder, name))
    try {
      if (damage === undefined) {
        level = await openLevel(name, false)
        await readMeta(level)
        return level
      }
    } catch (err) {
      if (!isClusterError(err, 'DATA_DAMAGED')) throw err
      damage = err.data.why
    }
    onLoss(damage)
    if (level !== undefined) await retire(level)
    await destroy(join(folder, name))
    return undefined
  }

  return {
    async open(onLoss = () => undefined) {
      await makeFolder(folder)
      const hasLostPower = await lostPower(folder)
      if (hasLostPower) onLoss('the operating system ended before all of it was on the disk')
      const current = hasLostPower ? undefined : await readPointer(folder, onLoss)
      for (const name of await generations(folder)) {
        if (name !== current) await rm(join(folder, name), { recursive: true, force: true })
      }
      const found = current === undefined ? undefined : await openWhole(current, onLoss)
      const level = found ?? (await (await create()).adopt())
      await writeDurably(join(folder, BOOT), `${await bootId()}\n`)
      return level
    },
    create,
    async damageIn(level) {
      const path = opened.get(level)
      const damage = path === undefined ? undefined : await damageInOpen(path)
      // A store that was replaced can still have readers. Its damage does not matter.
      const current = await readPointer(folder, () => undefined)
      if (damage === undefined || current === undefined || path !== join(folder, current)) return undefined
      // The store is given up at once. Otherwise LevelDB could merge the damaged file into a new one with correct
      // checksums.
      await rm(join(folder, POINTER), { force: true })
      await syncPath(folder)
      return damage
    },
    async close(level) {
      const path = opened.get(level)
      if (path === undefined) return level.close()
      await closeSynced(level, path)
      await rm(join(folder, BOOT), { force: true })
      await syncPath(folder)
    },
    retire,
  }
}

/**
 * The last log entry that the store in a folder has applied. Up to there the log is committed, even if `open` would
 * give up that store. 0 if the store cannot be read. Then an export counts no unpin as committed, and so leaves out no
 * pin.
 */
export const lastApplied = async (folder: string): Promise<Index> => {
  const level = await openIfIntact(folder)
  try {
    return level === undefined ? 0 : (await readMeta(level)).applied
  } catch {
    return 0
  } finally {
    await level?.close()
  }
}

/** Opens the store in a folder for reading. Unlike `open` it deletes nothing. Undefined if it cannot be read. */
export const openIfIntact = async (folder: string): Promise<Level | undefined> => {
  const name = await readPointer(folder, () => undefined).catch(() => undefined)
  // Not if it is damaged: LevelDB would repair it, and nobody could see that something is missing.
  if (name === undefined || (await damageIn(join(folder, name)).catch(errorText)) !== undefined) return undefined
  const level = new ClassicLevel<Uint8Array, Uint8Array>(join(folder, name), {
    keyEncoding: 'view',
    valueEncoding: 'view',
  })
  return level.open({ createIfMissing: false }).then(
    () => level,
    () => undefined,
  )
}

/**
 * Whether the operating system has ended before all of the store was on disk. LevelDB does not wait for the disk with
 * each write, nor with the older of its log files. So a power cut can take changes out of the middle, and leave later
 * ones.
 */
const lostPower = async (folder: string): Promise<boolean> => {
  const opened = await readFile(join(folder, BOOT), 'utf8').catch(() => undefined)
  return opened !== undefined && opened.trimEnd() !== (await bootId())
}

/** Where the operating system does not tell, each start of a peer counts as one after a power cut. */
const bootId = async (): Promise<string> =>
  (await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => randomUUID())).trimEnd()

/** Throws LOCKED if another process has it open. */
const destroy = async (path: string): Promise<void> => {
  await ClassicLevel.destroy(path).catch((err: unknown) => {
    throw openError(path, err)
  })
  await rm(path, { recursive: true, force: true })
}

const generations = async (folder: string): Promise<readonly string[]> =>
  (await readdir(folder)).filter((name) => GENERATION.test(name)).sort()

const nextName = (names: readonly string[]): string => String(Number(names.at(-1) ?? 0) + 1).padStart(8, '0')

/**
 * The name of the store in use; undefined if there is none. If the file is missing or wrong, `onLoss` is told. Throws
 * DISK_FAILED.
 */
const readPointer = async (folder: string, onLoss: (why: string) => void): Promise<string | undefined> => {
  const file = join(folder, POINTER)
  const text = await readFile(file, 'utf8').catch((err: unknown) => {
    if (err instanceof Error && 'code' in err && err.code === 'ENOENT') return undefined
    throw new ClusterError('DISK_FAILED', { file, why: errorText(err) }, { cause: err })
  })
  const name = text?.trimEnd()
  if (name !== undefined && GENERATION.test(name)) return name
  if (name !== undefined) onLoss(`${file}: ${JSON.stringify(name)} names no generation`)
  else if ((await generations(folder)).length > 0) onLoss(`${file} is missing`)
  return undefined
}

/** abstract-level throws a general error, whose cause has the reason that LevelDB gives. */
const openError = (file: string, err: unknown): Error => {
  const cause = err instanceof Error && err.cause instanceof Error ? err.cause : err
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
  if (code === 'LEVEL_LOCKED') return new ClusterError('LOCKED', { folder: file }, { cause: err })
  // A missing file is damage, since it was there before. Other I/O errors come from a disk that fails.
  if (code === 'LEVEL_IO_ERROR' && !/No such file/.test(errorText(cause))) {
    return new ClusterError('DISK_FAILED', { file, why: errorText(cause) }, { cause: err })
  }
  return new ClusterError('DATA_DAMAGED', { file, offset: 0, why: errorText(cause) }, { cause: err })
}
