/** Recognizes the directories in which nothing has changed, at any depth (docs/internals/save.md). */

import { createHash, type Hash } from 'node:crypto'
import type { BigIntStats } from 'node:fs'
import type { Entry } from '@cluster/importer/disk'
import { rankOf } from '../side-file.ts'

/** A directory's entries are hashed in pieces of this length, since a call costs as much as a kilobyte. */
const PIECE_LENGTH = 16_384

/**
 * Differs after any write, except as `MappedFiles` says, and through the ctime after any change of an ACL. It omits the
 * device, whose number may change with each mount.
 */
export const fingerprintOf = ({ size, mtimeNs, ctimeNs, ino, mode }: BigIntStats): string =>
  `${size} ${mtimeNs} ${ctimeNs} ${ino} ${mode}`

/** The path in the upload of the directory that has an entry. An argument has none. */
export const parentOf = ({ name }: Entry): string | undefined =>
  name.includes('/') ? name.slice(0, name.lastIndexOf('/')) : undefined

interface Open {
  readonly entry: Entry
  readonly hash: Hash
  text: string
  /** False if the DAG depends on more than the directory, as it does with side files, and for an argument. */
  isSelfContained: boolean
  /** Set if the walk leaves out the entries. */
  print?: string
}

/**
 * Follows a walk, and computes the **print** of each directory: a hash of the names and fingerprints of all entries below
 * it. The same print means the same DAG.
 */
export class DirectoryPrints {
  /** By the paths in the upload. A directory gets its print once the walk has left it. */
  readonly prints = new Map<string, string>()
  readonly #open: Open[] = []

  /** Call this for each entry of the upload, in depth-first order. */
  add(entry: Entry): void {
    const { name, stats, target = '' } = entry
    this.finish(parentOf(entry))
    const parent = this.#open.at(-1)
    const line = `${JSON.stringify(name)} ${fingerprintOf(stats)} ${target && JSON.stringify(target)}\n`
    if (parent !== undefined) {
      if (needsSideFile(entry, parent.entry)) parent.isSelfContained = false
      if (!stats.isDirectory()) append(parent, line)
    }
    if (stats.isDirectory())
      this.#open.push({ entry, hash: createHash('sha256'), text: line, isSelfContained: parent !== undefined })
  }

  /** Call this if the walk leaves out the entries of the directory that was added last. */
  skip(print: string): void {
    const open = this.#open.at(-1)
    if (open !== undefined) open.print = print
  }

  /** Leaves the directories below `kept`, or all. */
  finish(kept?: string): void {
    for (let open = this.#open.at(-1); open !== undefined && open.entry.name !== kept; open = this.#open.at(-1)) {
      this.#open.pop()
      const print = open.print ?? open.hash.update(open.text).digest('hex').slice(0, 32)
      if (open.isSelfContained) this.prints.set(open.entry.name, print)
      const parent = this.#open.at(-1)
      if (parent === undefined) continue
      parent.isSelfContained &&= open.isSelfContained
      append(parent, `${print}\n`)
    }
  }
}

function append(open: Open, line: string): void {
  open.text += line
  if (open.text.length < PIECE_LENGTH) return
  open.hash.update(open.text)
  open.text = ''
}

/** `SideFiles` has to see these entries in every upload. */
const needsSideFile = ({ name, stats }: Entry, parent: Entry): boolean =>
  stats.uid !== parent.stats.uid ||
  stats.gid !== parent.stats.gid ||
  (stats.nlink > 1n && stats.isFile()) ||
  rankOf(name.slice(parent.name.length + 1)) !== undefined
