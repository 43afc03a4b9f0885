/** Remembers the DAG of each file and directory of a backup, so that the next one reads only what has changed. */

import { hash } from 'node:crypto'
import { type BigIntStats, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { homeFolder } from '@cluster/cli'
import type { Entry } from '@cluster/importer/disk'
import type { CidText, DagLink } from '@cluster/interface'
import { makeFolder, writeDurably } from '@cluster/runtime/files'
import { DirectoryPrints, fingerprintOf, parentOf } from './directory-prints.ts'
import { MappedFiles } from './mapped-files.ts'

/** Changing this number discards all caches, as a change of their format or of the importer's DAGs requires. */
const FORMAT = 3
/** The resolution of file times: a few ticks of the kernel's clock, or that of FAT if they have no fraction. */
const TICK_MS = { fine: 50, coarse: 2_050 }
const PENDING_MAX = 1_024
const PREFIX_LENGTH = 12
const UNUSED_MAX_MS = 90 * 86_400_000

export const cacheFolder = (): string =>
  resolve(process.env.XDG_CACHE_HOME || join(homeFolder(process.env), '.cache'), 'ipfs-cluster-ctl', 'files')

/** Whether a write after `nowMs` could leave the times as they are. Git calls such a file "racily clean". */
function isRacy({ mtimeMs, ctimeMs, mtimeNs }: BigIntStats, nowMs: number): boolean {
  const tickMs = mtimeNs % 1_000_000_000n === 0n ? TICK_MS.coarse : TICK_MS.fine
  return nowMs - Number(ctimeMs) < tickMs || Math.abs(nowMs - Number(mtimeMs)) < tickMs
}

/** JSON keeps the names that are not UTF-8 apart. */
const keyOf = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 32)
const prefixOf = (key: string): number => Number.parseInt(key.slice(0, PREFIX_LENGTH), 16)

type Reuse = { stored?: DagLink; onImported?: (dag: DagLink) => void }

/**
 * The file is in gzip format, for its checksum. Its first line is `ROOT CHECKED_AT`. A file has the line `KEY CID SIZE`, and
 * a directory `PRINT CID SIZE BYTES`, where `BYTES` is the length of the following lines that lie below it.
 */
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
  #top = new Section()
  readonly #sections = new Map<string, Section>()
  #prints = new DirectoryPrints()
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
      this.#known.set(prefixOf(text.toString('latin1', at, at + PREFIX_LENGTH)), at)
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
    this.#top = new Section()
    this.#sections.clear()
    this.#prints = new DirectoryPrints()
  }

  /**
   * Like `reuseOf`, for a directory. `print` is the one that it had a moment ago. If `onImported` gets the `stored` DAG
   * before the next entry, those of the directory must be left out.
   */
  reuseOfDirectory(entry: Entry, print: string | undefined): Reuse {
    const section = new Section(entry.name)
    this.#sectionAbove(entry).children.push(section)
    this.#sections.set(entry.name, section)
    this.#prints.add(entry)
    const found = print === undefined ? undefined : this.#find(print)
    const onImported = (dag: DagLink) => {
      section.dag = dag
      if (found === undefined || print === undefined) return
      this.#prints.skip(print)
      const from = this.#text.indexOf('\n', found.at) + 1
      section.lines.push(this.#text.subarray(from, from + found.bytesBelow))
    }
    return { onImported, ...(found && { stored: found.stored }) }
  }

  addSymlink(entry: Entry): void {
    this.#prints.add(entry)
  }

  /** Call this before the file is read. Returns the members of its `AddSource` that use and fill the cache. */
  reuseOf(entry: Entry, nowMs: number): Reuse {
    const { name, stats } = entry
    const section = this.#sectionAbove(entry)
    section.unknown++
    this.#prints.add(entry)
    if (isRacy(stats, nowMs)) return {}
    const key = keyOf([name, fingerprintOf(stats)])
    const stored = this.#find(key)?.stored
    const onImported = (dag: DagLink) => section.append(`${key} ${dag.cid} ${dag.size}\n`)
    if (stored !== undefined) return { onImported, stored }
    const settledAt = this.#mapped.settledAt(entry, nowMs)
    return settledAt === undefined || isRacy(stats, settledAt) ? {} : { onImported }
  }

  /** Call this once `root` is pinned. Also removes the caches of backups that have ceased. `keepsRoot` records it even without files. */
  async save(root: CidText, checkedAt: number, nowMs: number, { keepsRoot = false } = {}): Promise<void> {
    this.#prints.finish()
    const lines = [Buffer.from(`${root} ${checkedAt}\n`)]
    if (this.#write(this.#top, lines).bytes === 0 && this.root === undefined && !keepsRoot) return
    const folder = dirname(this.#file)
    await makeFolder(folder)
    for (const file of readdirSync(folder).map((name) => join(folder, name)))
      if (nowMs - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? nowMs) > UNUSED_MAX_MS)
        rmSync(file, { force: true })
    // Compressing the hashes would take longer than all the rest of a small night.
    await writeDurably(this.#file, gzipSync(Buffer.concat(lines), { level: 0 }))
  }

  #lineAt(offset: number): string {
    return this.#text.toString('latin1', offset, this.#text.indexOf('\n', offset))
  }

  /** Returns where the line of a key begins, and its other fields. */
  #find(key: string): { at: number; stored: DagLink; bytesBelow: number } | undefined {
    const at = this.#known.get(prefixOf(key))
    const [found, cid = '', size, bytesBelow] = at === undefined ? [] : this.#lineAt(at).split(' ')
    return at !== undefined && found === key
      ? { at, stored: { cid, size: Number(size) }, bytesBelow: Number(bytesBelow) }
      : undefined
  }

  #sectionAbove(entry: Entry): Section {
    const parent = parentOf(entry)
    return (parent === undefined ? undefined : this.#sections.get(parent)) ?? this.#top
  }

  /** Appends the lines of a section to `out`, after its own. Returns their length, and whether all files have one. */
  #write(section: Section, out: Buffer[]): { bytes: number; isWhole: boolean } {
    const own = out.push(Buffer.alloc(0)) - 1
    let bytes = 0
    for (const lines of [...section.lines, Buffer.from(section.pending)]) {
      out.push(lines)
      bytes += lines.length
    }
    let isWhole = section.unknown === 0
    for (const child of section.children) {
      const below = this.#write(child, out)
      bytes += below.bytes
      isWhole &&= below.isWhole
    }
    const { name, dag } = section
    const print = isWhole ? this.#prints.prints.get(name) : undefined
    const line = Buffer.from(print && dag ? `${print} ${dag.cid} ${dag.size} ${bytes}\n` : '')
    out[own] = line
    return { bytes: bytes + line.length, isWhole }
  }
}

/** The lines that an upload has produced for one directory. */
class Section {
  readonly name: string
  readonly lines: Buffer[] = []
  pending = ''
  readonly children: Section[] = []
  /** The number of its files that have no line. */
  unknown = 0
  dag: DagLink | undefined

  constructor(name = '') {
    this.name = name
  }

  append(line: string): void {
    this.unknown--
    this.pending += line
    if (this.pending.length < PENDING_MAX) return
    this.lines.push(Buffer.from(this.pending))
    this.pending = ''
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
