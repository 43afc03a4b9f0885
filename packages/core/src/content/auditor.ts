import {
  type AbortOptions,
  type CidText,
  type IpfsConnector,
  IpfsPinStatus,
  type Logger,
  type PeerId,
  type Pin,
  type Random,
  type StateReader,
  TrackerStatus,
} from '@cluster/interface'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'

export interface AuditorDeps {
  readonly self: PeerId
  readonly state: StateReader
  readonly tracker: Pick<ControlledTracker, 'status' | 'repair'>
  readonly ipfs: Pick<IpfsConnector, 'pinLsCid' | 'readBack'>
  readonly random: Random
  readonly logger: Logger
}

export const AUDIT_INTERVAL_MS = 60_000
/** Each pin is audited once a week. */
const RUNS_PER_ROUND = (7 * 24 * 60 * 60 * 1_000) / AUDIT_INTERVAL_MS

/**
 * Background scrubber: reads a few blocks of a few pins every minute, so that data loss on a disk is detected while
 * other peers still have the content.
 */
export class Auditor {
  readonly #deps: AuditorDeps
  #after: CidText | undefined
  #isFirst = true

  constructor(deps: AuditorDeps) {
    this.#deps = deps
  }

  async run(signal: AbortSignal): Promise<void> {
    const { ipfs } = this.#deps
    if (ipfs.readBack === undefined) return
    for (const pin of await this.#next({ signal })) await this.#audit(pin, { signal })
  }

  /**
   * Returns the next batch of pins to audit. The first run starts at a random pin; otherwise a peer that restarts often
   * would only ever audit the start of the pinset.
   */
  async #next(options: AbortOptions): Promise<readonly Pin[]> {
    const { state, self, random } = this.#deps
    const wanted = Math.ceil(state.count / RUNS_PER_ROUND)
    let skipped = this.#isFirst ? Math.floor(random.next() * state.count) : 0
    this.#isFirst = false
    const pins: Pin[] = []
    for await (const chunk of state.list({ ...options, ...(this.#after !== undefined && { after: this.#after }) })) {
      if (skipped >= chunk.length) {
        skipped -= chunk.length
        continue
      }
      pins.push(...chunk.slice(skipped, skipped + wanted - pins.length))
      skipped = 0
      if (pins.length >= wanted) break
    }
    this.#after = pins.at(-1)?.cid
    return pins.filter((pin) => pinnedHere(pin, self))
  }

  async #audit(pin: Pin, options: AbortOptions): Promise<void> {
    const { ipfs, tracker, logger } = this.#deps
    const { cid } = pin
    // Ask IPFS whether the CID is pinned before reading its blocks, because missing blocks are normal while a pin is in
    // progress. The tracker's status is not used for this, because the tracker can queue a pin that IPFS has already
    // completed.
    const held = await ipfs.pinLsCid(pin, options)
    const found = await ipfs.readBack?.(pin, options)
    if (found === undefined || found.bad === 0) return
    const isHeld = held === IpfsPinStatus.recursive || held === IpfsPinStatus.direct
    const hasFailed = (await tracker.status(cid, options)).status === TrackerStatus.pinError
    // Repair the pin in only two cases: pinning had completed, or pinning failed and a corrupt block may be the cause.
    if (!isHeld && !(hasFailed && found.hasCorruptBlock)) return
    if (!hasFailed)
      logger.error(
        'IPFS has lost blocks of a pin; fetching them from other peers. Check the disk of the IPFS repository',
        {
          cid,
          why: found.why,
        },
      )
    await tracker.repair(cid)
  }
}
