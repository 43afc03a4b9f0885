/** Adds the side files to an upload (docs/internals/save.md#owners-and-hard-links). */

import { posix } from 'node:path'
import type { Entry } from '@cluster/importer/disk'
import type { AddSource, DagLink } from '@cluster/interface'
import {
  formatSideFile,
  localIds,
  type Owner,
  rankOf,
  SIDE_FILE_MODE,
  type SideFile,
  sideFileName,
} from '../side-file.ts'
import { fingerprintOf } from './directory-prints.ts'

/** A directory whose entries are being uploaded. */
interface Open extends SideFile {
  /** The path in the upload. That of a wrapping directory is `.`. */
  readonly name: string
  readonly owner: Owner
  /** The rank of its side file, which is above that of any entry with such a name. */
  rank: bigint
}

/** The first entry of a file that has several links. */
interface First {
  readonly name: string
  dag?: DagLink | undefined
}

const isSame = (a: Owner, b: Owner): boolean => a.user.id === b.user.id && a.group.id === b.group.id

/** A file that has changed between two of its entries is stored as two files. */
const keyOf = ({ stats }: Entry): string => `${stats.dev} ${fingerprintOf(stats)}`

/** Follows one upload, whose entries come in depth-first order. */
export class SideFiles {
  readonly #users = new Map(localIds('/etc/passwd').map((each) => [each.id, each]))
  readonly #groups = new Map(localIds('/etc/group').map((each) => [each.id, each]))
  readonly #saver = this.#ownerOf(process.geteuid?.() ?? 0, process.getegid?.() ?? 0)
  readonly #open: Open[] = []
  readonly #firsts = new Map<string, First>()
  #hasWritten = false

  constructor(isWrapped: boolean) {
    if (isWrapped) this.#enter('.', this.#saver)
  }

  /** The owner of the top of the upload. Without `stats`, that is a wrapping directory. */
  ownerOfTop(stats: Entry['stats'] | undefined): Owner {
    return stats === undefined ? this.#saver : this.#ownerOf(Number(stats.uid), Number(stats.gid))
  }

  /** The DAG of a file that this upload has imported under another name. */
  dagOf(entry: Entry): DagLink | undefined {
    return entry.stats.nlink > 1n ? this.#firsts.get(keyOf(entry))?.dag : undefined
  }

  /** Yields the side files of the directories that have ended, and then the source. `isWhole` is asked after its import. */
  *add(entry: Entry, source: AddSource, isWhole: () => boolean): Iterable<AddSource> {
    const { stats } = entry
    // The root directory has no name, and is the wrapping directory too.
    const name = entry.name.replace(/^\//, '') || '.'
    if (name === '.') this.#open.length = 0
    const [directory, base] = [posix.dirname(name), posix.basename(name)]
    yield* this.finish(directory)
    const parent = this.#open.at(-1)
    const owner = this.#ownerOf(Number(stats.uid), Number(stats.gid))
    if (parent !== undefined) {
      if (!isSame(owner, parent.owner)) parent.owners.set(base, owner)
      const rank = rankOf(base) ?? -1n
      if (rank >= parent.rank) parent.rank = rank + 1n
    }
    if (source.type === 'directory') this.#enter(name, owner)
    if (source.type !== 'file' || stats.nlink < 2n) return yield source
    const known = this.#firsts.get(keyOf(entry))
    const first = known ?? { name }
    if (known === undefined) this.#firsts.set(keyOf(entry), first)
    else parent?.links.set(base, posix.relative(`/${directory}`, `/${first.name}`))
    const onImported = (dag: DagLink) => {
      if (isWhole()) first.dag = dag
      source.onImported?.(dag)
    }
    yield { ...source, onImported }
  }

  /** Yields the remaining side files below the wrapping directory, before the next argument begins. */
  finishArgument(): Iterable<AddSource> {
    return this.finish('.')
  }

  /** Yields the side files of the open directories below `kept`, or of all. */
  *finish(kept?: string): Iterable<AddSource> {
    for (let at = this.#open.at(-1); at !== undefined && at.name !== kept; at = this.#open.at(-1)) {
      this.#open.pop()
      // Once any owner is stated, the others must not fall to the user who restores them.
      const statesTop = this.#open.length === 0 && (this.#hasWritten || !isSame(at.owner, this.#saver))
      if (!(statesTop || at.owners.size > 1 || at.links.size > 0 || at.rank > 0n)) continue
      this.#hasWritten = true
      const path = posix.join(at.name, sideFileName(at.rank))
      yield { type: 'file', path, mode: SIDE_FILE_MODE, content: bytesOf(formatSideFile(at)) }
    }
  }

  #enter(name: string, owner: Owner): void {
    this.#open.push({ name, owner, owners: new Map([['.', owner]]), links: new Map(), rank: 0n })
  }

  #ownerOf(uid: number, gid: number): Owner {
    return { user: this.#users.get(uid) ?? { id: uid }, group: this.#groups.get(gid) ?? { id: gid } }
  }
}

async function* bytesOf(text: string): AsyncIterable<Uint8Array> {
  yield Buffer.from(text)
}
