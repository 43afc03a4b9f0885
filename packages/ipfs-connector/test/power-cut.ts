import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import type * as FsPromises from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { SeededRandom } from '@cluster/testkit'
import { ClassicLevel } from 'classic-level'
import { onTestFinished, vi } from 'vitest'

type Files = ReadonlyMap<string, Buffer>

/** The state of a repository after one step: what a process reads, and what has been made durable. */
export interface Moment {
  readonly step: string
  readonly database: Files
  readonly cached: Files
  readonly durable: Files
  /** The packs whose directory entries are durable. */
  readonly listed: ReadonlySet<string>
}

let watched: { folder: string; after(step: string, path: string, synced?: Buffer): void } | undefined

/** Wraps `node:fs/promises` for `vi.mock`, so that `watch` sees each step that changes a pack. */
export function observed(fs: typeof FsPromises): typeof FsPromises {
  const report = (step: string, path: unknown, synced?: Buffer) => {
    if (watched !== undefined && String(path).startsWith(watched.folder)) watched.after(step, String(path), synced)
  }
  const open: typeof fs.open = async (path, flags, mode) => {
    const file = await fs.open(path, flags, mode)
    if (flags === 'wx') report('create', path)
    for (const step of ['writev', 'write', 'truncate', 'datasync', 'sync'] as const) {
      const original = file[step]
      const value = async (...args: unknown[]) => {
        // An fsync promises nothing about what is written while it runs.
        const synced = watched && step.endsWith('sync') && `${path}`.endsWith('.pack') ? readFileSync(path) : undefined
        const result: unknown = await Reflect.apply(original, file, args)
        report(step, path, synced)
        return result
      }
      Object.defineProperty(file, step, { value })
    }
    return file
  }
  return { ...fs, open, rm: (path, options) => fs.rm(path, options).then(() => report('delete', path)) }
}

const filesIn = (folder: string, kind: RegExp): Files => {
  const read = () =>
    new Map(
      (existsSync(folder) ? readdirSync(folder) : [])
        .filter((name) => kind.test(name))
        .map((name) => [name, readFileSync(join(folder, name))]),
    )
  // LevelDB compacts in a thread of its own, so the files are read until they stand still.
  for (;;) {
    const names = () => (existsSync(folder) ? readdirSync(folder).join() : '')
    const before = names()
    try {
      const files = read()
      if (names() === before) return files
    } catch (err) {
      if (names() === before) throw err
    }
  }
}
const DATABASE = /^(CURRENT|MANIFEST.*|.*\.(log|ldb))$/

/**
 * Calls `onMoment` after each write, fsync, truncation and deletion of a pack, and after each write of the database. A
 * write of the database without `sync` fails the test, so all of the database counts as durable.
 */
export function watch(folder: string, onMoment: (moment: Moment) => void): Disposable {
  const packs = join(folder, 'packs')
  const durable = new Map(filesIn(packs, /./))
  let listed = new Set(durable.keys())
  let database = filesIn(folder, DATABASE)
  const after = (step: string, path: string, synced?: Buffer) => {
    const cached = filesIn(packs, /./)
    if (step === 'database') database = filesIn(folder, DATABASE)
    else if (step.endsWith('sync') && path === packs) listed = new Set(cached.keys())
    else if (step.endsWith('sync') && path === folder && !existsSync(packs)) listed = new Set()
    else if (synced !== undefined) durable.set(basename(path), synced)
    onMoment({ step: `${step} ${basename(path)}`, database, cached, durable: new Map(durable), listed })
  }
  watched = { folder, after }
  const original = ClassicLevel.prototype.batch
  const spy = vi.spyOn(ClassicLevel.prototype, 'batch').mockImplementation(function (this: ClassicLevel) {
    const batch: ReturnType<ClassicLevel['batch']> = Reflect.apply(original, this, [])
    const write = batch.write.bind(batch)
    batch.write = async (options: { sync?: boolean | undefined } = {}) => {
      if (options.sync !== true) throw new Error('a write of the database is not synced')
      await write(options)
      after('database', folder)
    }
    return batch
  })
  const end = () => {
    watched = undefined
    spy.mockRestore()
  }
  onTestFinished(end)
  return { [Symbol.dispose]: end }
}

/** `kill` keeps the page cache, `drop` loses all of it, and `tear` loses some of its pages and file lengths. */
export const CRASHES = ['kill', 'drop', 'tear'] as const

/** The files of the repository, by path, as a crash at this moment leaves them. */
export function crash(moment: Moment, kind: (typeof CRASHES)[number], random: SeededRandom): Files {
  const { database, cached, durable, listed } = moment
  const files = new Map(database)
  for (const name of new Set([...cached.keys(), ...listed])) {
    const [now, synced = Buffer.alloc(0)] = [cached.get(name), durable.get(name)]
    let bytes = kind === 'drop' ? (listed.has(name) ? synced : undefined) : now
    if (kind === 'tear' && now !== undefined && now.length > synced.length) {
      bytes = Buffer.from(now.subarray(0, random.pick([now.length, random.int(synced.length, now.length)])))
      for (let at = synced.length; at < bytes.length; at += 512) {
        if (random.int(0, 3) === 0) bytes.fill(0, at, Math.min(at + 512, bytes.length))
      }
    }
    if (bytes !== undefined) files.set(join('packs', name), bytes)
  }
  return files
}

export function writeFiles(files: Files, folder: string): void {
  mkdirSync(join(folder, 'packs'), { recursive: true })
  for (const [path, bytes] of files) writeFileSync(join(folder, path), bytes)
}
