import type { ScrubberDeps } from './pin-visitor.ts'
import type { ScrubRecord } from './record.ts'

const SAVE_INTERVAL_MS = 10_000

/** The record of scrubbing, which its users change in place, and its copy on disk. */
export class Progress {
  record: ScrubRecord = { isExtraDue: false, corruptBlocks: 0, repairedBlocks: 0 }
  readonly #deps: Pick<ScrubberDeps, 'store' | 'clock' | 'logger'>
  readonly #saved = { json: JSON.stringify(this.record), at: Number.NEGATIVE_INFINITY, hasFailed: false }
  #saving = Promise.resolve()

  constructor(deps: Pick<ScrubberDeps, 'store' | 'clock' | 'logger'>) {
    this.#deps = deps
  }

  async load(): Promise<void> {
    try {
      this.record = (await this.#deps.store?.read()) ?? this.record
      this.#saved.json = JSON.stringify(this.record)
    } catch (err) {
      this.#deps.logger.warn('cannot read the progress of the scrub, so it starts over', { err })
    }
  }

  async saveIfDue(): Promise<void> {
    if (this.#deps.clock.monotonic() - this.#saved.at >= SAVE_INTERVAL_MS) await this.save()
  }

  /** Never rejects: a peer whose disk is full or failing has all the more reason to go on. */
  save(): Promise<void> {
    const { store, clock, logger } = this.#deps
    const saved = this.#saved
    saved.at = clock.monotonic()
    this.#saving = this.#saving.then(async () => {
      const json = JSON.stringify(this.record)
      if (json === saved.json) return
      try {
        await store?.write(structuredClone(this.record))
        saved.json = json
        saved.hasFailed = false
      } catch (err) {
        if (!saved.hasFailed) logger.warn('cannot save the progress of the scrub', { err })
        saved.hasFailed = true
      }
    })
    return this.#saving
  }
}
