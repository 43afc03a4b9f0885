import { SavedState } from '@cluster/runtime'
import type { ScrubberDeps } from './pin-visitor.ts'
import { type ScrubRecord, scrubRecord } from './record.ts'

const SAVE_INTERVAL_MS = 10_000

/** The record of scrubbing, which its users change in place, and its copy on disk. */
export class Progress {
  record: ScrubRecord = { isExtraDue: false, corruptBlocks: 0, repairedBlocks: 0 }
  readonly #deps: Pick<ScrubberDeps, 'clock' | 'logger'>
  readonly #state: SavedState<ScrubRecord>
  #savedAt = Number.NEGATIVE_INFINITY
  #hasFailed = false

  constructor(deps: Pick<ScrubberDeps, 'files' | 'clock' | 'logger'>) {
    this.#deps = deps
    this.#state = new SavedState(deps.files, 'scrub.json', scrubRecord)
  }

  async load(): Promise<void> {
    try {
      this.record = await this.#state.read(this.record)
    } catch (err) {
      this.#deps.logger.warn('cannot read the progress of the scrub, so it starts over', { err })
    }
  }

  async saveIfDue(): Promise<void> {
    if (this.#deps.clock.monotonic() - this.#savedAt >= SAVE_INTERVAL_MS) await this.save()
  }

  /** Never rejects: a peer whose disk is full or failing has all the more reason to go on. */
  async save(): Promise<void> {
    const { clock, logger } = this.#deps
    this.#savedAt = clock.monotonic()
    try {
      await this.#state.write(this.record)
      this.#hasFailed = false
    } catch (err) {
      if (!this.#hasFailed) logger.warn('cannot save the progress of the scrub', { err })
      this.#hasFailed = true
    }
  }
}
