import { errnoOf, reasonOf } from '@cluster/importer/disk'
import { ClientError, EXIT } from '../client-error.ts'
import { escapeForTerminal } from '../format/escape.ts'
import type { StatusLine } from '../status-line.ts'
import type { Existing } from './conflicts.ts'
import { type EntryPath, shown } from './entry-path.ts'

/** What is lost of an entry, if not all of it. */
export type Part = 'some entries' | 'the time' | 'the permissions' | 'the owner' | 'the special bits'

export const REPAIR_FIX = 'bring back a peer that has a copy, or add the originals again'
const DISK_FIX = 'use another disk or --output, or download each entry by itself under another name'
const BITS_FIX =
  'check each one and use chmod, or restore to a new directory, as root and with the credentials of "save"'

/** The listing and the archive may both report a part of an entry. Beyond this many, it is named twice. */
const REMEMBERED_MAX = 10_000

/** Names the entries that a download leaves out. */
export class Unsaved {
  readonly #counts = { unreadable: 0, refused: 0, withheld: 0 }
  readonly #line: StatusLine
  readonly #named = new Set<string>()

  constructor(line: StatusLine) {
    this.#line = line
  }

  get count(): number {
    return this.#counts.unreadable + this.#counts.refused + this.#counts.withheld
  }

  /** For an entry that the peer cannot send. */
  unreadable(path: EntryPath, why: string, part?: Part): void {
    if (this.#name(path, why, part)) this.#counts.unreadable++
  }

  /** For an entry that cannot be written here. */
  refused(path: EntryPath, err: unknown, part?: Part): void {
    const why = errnoOf(err) === 'EEXIST' ? 'this disk cannot tell its name from that of another entry' : reasonOf(err)
    if (this.#name(path, why, part)) this.#counts.refused++
  }

  /** For an entry that lacks some of the special bits of its stored mode. */
  withheld(path: EntryPath, mode: number, why: string): void {
    if (this.#name(path, `it had the mode ${mode.toString(8)}, but ${why}`, 'the special bits')) this.#counts.withheld++
  }

  error(output: string, existing: Existing): ClientError {
    // --missing would keep the files that --force has not replaced.
    const again = `then repeat this command${existing === 'refuse' ? ' with --missing' : ''}`
    const sentence = (count: number, text: string) =>
      count === 0 ? [] : [`${count} ${count === 1 ? 'entry' : 'entries'} could not be ${text}`]
    const sentences = [
      ...sentence(this.#counts.unreadable, `read. Fix: ${REPAIR_FIX}, and ${again}`),
      ...sentence(this.#counts.refused, `written as stored. Fix: ${DISK_FIX}`),
      ...sentence(this.#counts.withheld, `given the stored special bits. Fix: ${BITS_FIX}`),
    ]
    return new ClientError(`saving ${escapeForTerminal(output)}`, sentences.join('. '), EXIT.incomplete)
  }

  #name(path: EntryPath, why: string, part: Part | undefined): boolean {
    const text = `not saved: ${part ? `${part} of ` : ''}${shown(path)}: ${why}`
    if (this.#named.has(text)) return false
    if (part && this.#named.size < REMEMBERED_MAX) this.#named.add(text)
    this.#line.clear()
    process.stderr.write(`${escapeForTerminal(text)}\n`)
    return true
  }
}
