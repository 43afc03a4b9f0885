import type { RestoredPin } from '@cluster/interface'
import { short } from '../format.ts'
import { pinTexts } from './pin-texts.ts'

const t = pinTexts.history
const MAX_EXAMPLES = 8

/** Counts the steps of an undo or of its preview, and keeps only the first few. */
export class UndoTally {
  readonly changes = { add: 0, change: 0, remove: 0, keep: 0 }
  readonly examples: RestoredPin[] = []
  /** The number of changes, except those whose content is gone or may be. */
  restored = 0
  failing = 0
  /** The first error. */
  error = ''
  readonly #linkNotes = new Set<string>()
  readonly #doubts = new Map<NonNullable<RestoredPin['content']>, { count: number; names: string[] }>()

  count(step: RestoredPin): void {
    const { change, content, error } = step
    this.error ||= error
    if (error !== '') return void this.failing++
    this.changes[change]++
    if (step.linkNote !== undefined) this.#linkNotes.add(step.linkNote)
    if (content !== undefined) {
      const doubt = this.#doubts.get(content) ?? { count: 0, names: [] }
      if (doubt.count++ < MAX_EXAMPLES) doubt.names.push(step.name || short(step.cid))
      this.#doubts.set(content, doubt)
    }
    if (change === 'keep') return
    if (content === undefined || content === 'unchecked') this.restored++
    if (this.examples.length < MAX_EXAMPLES) this.examples.push(step)
  }

  /** Says which content is gone, which the peers could not confirm, and which sites are removed. */
  get warnings(): readonly string[] {
    const doubts = [...this.#doubts].map(([content, { count, names }]) =>
      t.content[content](count, t.names(names, count > names.length)),
    )
    return [...doubts, ...this.#linkNotes]
  }
}
