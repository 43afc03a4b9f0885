import { existsSync, readdirSync, renameSync, statSync } from 'node:fs'
import { readdir, rename, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { makeFolder, syncPath } from './files.ts'

/**
 * Matches the entries that are not part of the peer's current state, such as backups and staged directories. They are
 * inside the data directory if that directory is a mount point.
 */
const ASIDE = /^(lost\+found|(raft|crdt)\.(old\.\d+|import|next|leaving|arriving))$/

/** A file that only reserves space, and so is left out of backups (docs/internals/capacity.md#the-state-disk). */
export const BALLAST_FILE = 'ballast'

const codeOf = (err: unknown): unknown => (err instanceof Error && 'code' in err ? err.code : undefined)

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
  } catch (err) {
    if (codeOf(err) === 'ENOENT') return []
    throw err
  }
}

function isMountPoint(folder: string): boolean {
  const stats = statSync(folder, { throwIfNoEntry: false })
  if (stats === undefined) return false
  if (stats.dev !== statSync(dirname(folder)).dev) return true
  // A bind mount can be on the same device as its parent. To detect one, try to rename a nonexistent file to a path
  // outside the directory. If the rename crosses a mount, Linux fails with EXDEV before it checks whether the file
  // exists.
  try {
    renameSync(join(folder, 'no such file'), `${folder}.no such file`)
    return false
  } catch (err) {
    return codeOf(err) === 'EXDEV'
  }
}

/**
 * Replaces the content of a data directory in such a way that a crash leaves either the old state or the new one. A
 * plain directory is simply renamed. A mount point cannot be renamed, so its entries are moved one by one via
 * `NAME.leaving` and `NAME.arriving`. The backups of a mount point are kept inside it, on the same volume. File system
 * errors are thrown unchanged.
 */
export class FolderSwap {
  readonly #path: string
  readonly #name: string

  /** `name` is the NAME of the entries that are set aside inside a mount point. */
  constructor(path: string, name: 'raft' | 'crdt') {
    this.#path = path
    this.#name = name
  }

  hasContent(): boolean {
    return namesIn(this.#path).some((name) => !ASIDE.test(name))
  }

  /** The path of `NAME.SUFFIX`: next to a plain directory, or inside a mount point. */
  aside(suffix: string): string {
    return this.#isInPlace() ? this.#inside(suffix) : `${this.#path}.${suffix}`
  }

  /** The paths of the backups, newest first. */
  backups(): readonly string[] {
    const found: string[] = []
    for (const prefix of [this.#inside('old'), `${this.#path}.old`])
      for (let n = 0; existsSync(`${prefix}.${n}`); n++) found.push(`${prefix}.${n}`)
    return found
  }

  /** Moves the content to a backup and returns its path, or undefined if there was no content. */
  async moveToBackup(keep: number): Promise<string | undefined> {
    await rm(join(this.#path, BALLAST_FILE), { force: true })
    if (!this.hasContent()) return undefined
    const prefix = this.aside('old')
    let count = 0
    while (existsSync(`${prefix}.${count}`)) count++
    for (; count >= keep; count--) await rm(`${prefix}.${count - 1}`, { recursive: true, force: true })
    for (let n = count; n > 0; n--) await rename(`${prefix}.${n - 1}`, `${prefix}.${n}`)
    if (this.#isInPlace()) {
      await makeFolder(this.#inside('leaving'))
      await syncPath(this.#path)
      await this.#finishLeaving()
    } else await move(this.#path, `${prefix}.0`)
    return `${prefix}.0`
  }

  /**
   * Stages the fully written directory `draft` as `NAME.next`. `settle` moves it into place once the current content
   * has been backed up.
   */
  async stage(draft: string): Promise<void> {
    await move(draft, this.aside('next'))
  }

  /** What `settle` will do about a replacement that was interrupted by a crash. */
  pending(): 'complete' | 'discard' | undefined {
    if (existsSync(this.#inside('leaving')) || existsSync(this.#inside('arriving'))) return 'complete'
    if (!existsSync(this.aside('next'))) return undefined
    return this.hasContent() ? 'discard' : 'complete'
  }

  /** Completes or discards a pending replacement. `beforeInstall` runs before the staged state is moved into place. */
  async settle(beforeInstall: () => Promise<void>): Promise<void> {
    if (existsSync(this.#inside('leaving'))) await this.#finishLeaving()
    const [next, arriving] = [this.aside('next'), this.#inside('arriving')]
    if (existsSync(next) && this.hasContent()) await rm(next, { recursive: true })
    if (existsSync(next)) {
      await beforeInstall()
      await move(next, this.#isInPlace() ? arriving : this.#path)
    }
    if (!existsSync(arriving)) return
    await moveEntries(arriving, this.#path)
    await rmdir(arriving)
    await syncPath(this.#path)
  }

  async #finishLeaving(): Promise<void> {
    await moveEntries(this.#path, this.#inside('leaving'))
    await move(this.#inside('leaving'), this.#inside('old.0'))
  }

  #inside(suffix: string): string {
    return join(this.#path, `${this.#name}.${suffix}`)
  }

  /**
   * Whether the directory must stay where it is while its entries are moved one by one. This is true for a mount point,
   * which cannot be renamed. It is also true for a copy of a mount point, because renaming the copy would also move the
   * backups inside it.
   */
  #isInPlace(): boolean {
    return namesIn(this.#path).some((name) => ASIDE.test(name)) || isMountPoint(this.#path)
  }
}

async function move(from: string, to: string): Promise<void> {
  await rename(from, to)
  await syncPath(dirname(to))
}

async function moveEntries(from: string, to: string): Promise<void> {
  for (const name of await readdir(from)) if (!ASIDE.test(name)) await rename(join(from, name), join(to, name))
  await syncPath(to)
  await syncPath(from)
}
