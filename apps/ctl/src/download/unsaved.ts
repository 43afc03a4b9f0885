import { ClientError, EXIT } from '../client-error.ts'
import { escapeForTerminal } from '../format/escape.ts'
import type { StatusLine } from '../status-line.ts'
import type { Existing } from './conflicts.ts'

/** An entry with a block that the peer cannot read. */
export interface Unreadable {
  /** Relative to the downloaded directory, which is `.` itself. */
  readonly path: string
  readonly why: string
  /** Set for a directory of which only some entries, with unknown names, are affected. */
  readonly isPartial: boolean
}

export const REPAIR_FIX = 'Fix: bring back a peer that has a copy, or add the originals again'

/** The listing and the archive may both report a directory. Beyond this many, it is named twice. */
const REMEMBERED_MAX = 10_000

/** Names the entries that a download leaves out. */
export class Unsaved {
  count = 0
  readonly #line: StatusLine
  readonly #named = new Set<string>()

  constructor(line: StatusLine) {
    this.#line = line
  }

  readonly add = ({ path, why, isPartial }: Unreadable): void => {
    const text = `not saved: ${isPartial ? 'some entries of ' : ''}${path}: ${why}`
    if (this.#named.has(text)) return
    if (isPartial && this.#named.size < REMEMBERED_MAX) this.#named.add(text)
    this.count++
    this.#line.clear()
    process.stderr.write(`${escapeForTerminal(text)}\n`)
  }

  error(output: string, existing: Existing): ClientError {
    const what = `${this.count} ${this.count === 1 ? 'entry' : 'entries'}`
    // --missing would keep the files that --force has not replaced.
    const again = `then repeat this command${existing === 'refuse' ? ' with --missing' : ''}`
    const text = `${what} could not be read. ${REPAIR_FIX}, and ${again}`
    return new ClientError(`saving ${escapeForTerminal(output)}`, text, EXIT.incomplete)
  }
}
