/** Remembers the DAG of each file of a backup, so that the next one reads only what has changed. */

import { hash } from 'node:crypto'
import { type BigIntStats, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { homeFolder } from '@cluster/cli'
import type { CidText, DagLink } from '@cluster/interface'
import { makeFolder, writeDurably } from '@cluster/runtime/files'
import type { Entry } from '../walk.ts'
import { MappedFiles } from './mapped-files.ts'

/** Changing this number discards all caches, as a change of their format or of the importer's DAGs requires. */
const FORMAT = 2
/** The resolution of file times: a few ticks of the kernel's clock, or that of FAT if they have no fraction. */
const TICK_MS = { fine: 50, coarse: 2_050 }
const PENDING_MAX = 64 * 1024
const UNUSED_MAX_MS = 90 * 86_400_000

export const cacheFolder = (): string =>
  resolve(process.env.XDG_CACHE_HOME || join(homeFolder(process.env), '.cache'), 'ipfs-cluster-ctl', 'files')

/** Differs after any write, except as `MappedFiles` says. It omits the device, whose number may change with each mount. */
export const fingerprintOf = ({ size, mtimeNs, ctimeNs, ino, mode }: BigIntStats): string =>
  `${size} ${mtimeNs} ${ctimeNs} ${ino} ${mode}`

/** Whether a write after `nowMs` could leave the times as they are. Git calls such a file "racily clean". */
function isRacy({ mtimeMs, ctimeMs, mtimeNs }: BigIntStats, nowMs: number): boolean {
  const tickMs = mtimeNs % 1_000_000_000n === 0n ? TICK_MS.coarse : TICK_MS.fine
  return nowMs - Number(ctimeMs) < tickMs || Math.abs(nowMs - Number(mtimeMs)) < tickMs
}

/** JSON keeps the names that are not UTF-8 apart. */
const keyOf = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 32)
const prefixOf = (key: string): number => Number.parseInt(key.slice(0, 12), 16)

/** The file is in gzip format, for its checksum. Its first line is `ROOT CHECKED_AT`, and each other is `KEY CID SIZE`. */
export class FileCache {
  /** The DAG that includes all remembered files. */
  readonly root: CidText | undefined
  /** When the peers last checked the blocks of all remembered files, in Unix milliseconds. */
  readonly checkedAt: number
  readonly #file: string
  /** The lines stay in buffers, since on the heap they would take several times the room. */
  readonly #text: Buffer
  /** The offset of each line, by the first bytes of its key. */
  readonly #known = new Map<number, number>()
  #next: Buffer[] = []
  #pending = ''
  #mapped = new MappedFiles()

  /** `identity` has all that decides the DAGs, and where they are stored. */
  constructor(identity: unknown) {
    this.#file = join(cacheFolder(), keyOf([FORMAT, identity]))
    const text = read(this.#file)
    this.#text = text
    const [root, checkedAt = 0] = this.#lineAt(0).split(' ')
    this.root = root || undefined
    this.checkedAt = Number(checkedAt)
    for (let at = text.indexOf('\n') + 1; at > 0 && at < text.length; at = text.indexOf('\n', at) + 1)
      this.#known.set(prefixOf(this.#lineAt(at)), at)
  }

  get isEmpty(): boolean {
    return this.#known.size === 0
  }

  /** Makes all files count as changed. */
  clear(): void {
    this.#known.clear()
  }

  /** Forgets what an earlier attempt has imported. */
  beginUpload(): void {
    this.#mapped = new MappedFiles()
    this.#next = []
    this.#pending = ''
  }

  /** Call this before the file is read. Returns the members of its `AddSource` that use and fill the cache. */
  reuseOf(entry: Entry, nowMs: number): { stored?: DagLink; onImported?: (dag: DagLink) => void } {
    const { name, stats } = entry
    if (isRacy(stats, nowMs)) return {}
    const key = keyOf([name, fingerprintOf(stats)])
    const [found, cid = '', size] = this.#lineAt(this.#known.get(prefixOf(key)) ?? 0).split(' ')
    const onImported = (dag: DagLink) => this.#append(`${key} ${dag.cid} ${dag.size}\n`)
    if (found === key) return { onImported, stored: { cid, size: Number(size) } }
    const settledAt = this.#mapped.settledAt(entry, nowMs)
    return settledAt === undefined || isRacy(stats, settledAt) ? {} : { onImported }
  }

  /** Call this once `root` is pinned. Also removes the caches of backups that have ceased. */
  async save(root: CidText, checkedAt: number, nowMs: number): Promise<void> {
    if (this.#next.length + this.#pending.length === 0 && this.root === undefined) return
    const folder = dirname(this.#file)
    await makeFolder(folder)
    for (const file of readdirSync(folder).map((name) => join(folder, name)))
      if (nowMs - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? nowMs) > UNUSED_MAX_MS)
        rmSync(file, { force: true })
    const text = Buffer.concat([Buffer.from(`${root} ${checkedAt}\n`), ...this.#next, Buffer.from(this.#pending)])
    await writeDurably(this.#file, gzipSync(text, { level: 1 }))
  }

  #lineAt(offset: number): string {
    return this.#text.toString('latin1', offset, this.#text.indexOf('\n', offset))
  }

  #append(line: string): void {
    this.#pending += line
    if (this.#pending.length < PENDING_MAX) return
    this.#next.push(Buffer.from(this.#pending))
    this.#pending = ''
  }
}

function read(file: string): Buffer {
  try {
    return gunzipSync(readFileSync(file))
  } catch {
    // Without a usable cache, all files are read.
    return Buffer.alloc(0)
  }
}
