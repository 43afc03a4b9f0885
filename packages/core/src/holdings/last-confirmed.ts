import { type CidText, isAllocatedTo, type Logger, millisOf, type PeerId, type Pin } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { type JsonFiles, SavedState } from '@cluster/runtime'
import * as z from 'zod'
import { Report } from './report.ts'

/** Each member held the pins from before `at`, in Unix milliseconds, except for those in `lacking`. */
const absentReplicas = z.object({
  peers: z.array(z.object({ peer: z.string(), at: z.number(), lacking: z.array(z.string()) })),
})

export interface LastConfirmedDeps {
  readonly files: JsonFiles | undefined
  readonly logger: Logger
}

interface Confirmation {
  /** When the survey started, in Unix milliseconds. */
  readonly at: number
  readonly report: Report
  /** The pins that the member held, and that have got a later timestamp since. */
  edited?: CidSet
  /** The pins that have been allocated to the member since, but look older, as after a restore or a move. */
  gained?: CidSet
  /** The new pins that a status has shown on the member since. */
  seen?: CidSet
}

/** The replicas that each member had when it last confirmed them to this peer. Those of absent members outlast a restart. */
export class LastConfirmed {
  readonly #deps: LastConfirmedDeps
  readonly #state: SavedState<z.output<typeof absentReplicas>>
  readonly #confirmations = new Map<PeerId, Confirmation>()
  /** The peers in the file, or undefined once this peer has stopped. */
  #saved: string | undefined = ''

  constructor(deps: LastConfirmedDeps) {
    this.#deps = deps
    this.#state = new SavedState(deps.files, 'absent-replicas.json', absentReplicas)
  }

  async load(): Promise<void> {
    try {
      for (const { peer, at, lacking } of (await this.#state.read({ peers: [] })).peers) {
        const report = Object.assign(new Report(peer, lacking.length), { error: '' })
        for (const cid of lacking) report.add(cid, 'unchecked')
        this.#confirmations.set(peer, { at, report })
      }
      this.#saved = `${[...this.#confirmations.keys()]}`
    } catch (err) {
      this.#deps.logger.warn('cannot read which replicas the absent peers had', { err })
    }
  }

  stop(): Promise<void> {
    this.#saved = undefined
    return this.#state.settled()
  }

  /** Call this with the reports of each survey, which started at `at`. `offline` are the peers without a report that may return. */
  record(reports: ReadonlyMap<PeerId, Report>, at: number, offline: readonly PeerId[]): void {
    for (const peer of this.#confirmations.keys())
      if (!reports.has(peer) && !offline.includes(peer)) this.#confirmations.delete(peer)
    for (const [peer, report] of reports) if (report.isComplete) this.#confirmations.set(peer, { at, report })
    this.#save([...this.#confirmations].filter(([peer]) => !reports.get(peer)?.confirms))
  }

  /** Call this when a pin is written, with the pin that it overwrites. */
  written(pin: Pin, before: Pin | undefined): void {
    for (const [peer, last] of this.#confirmations) {
      if (!isAllocatedTo(pin, peer)) continue
      // A deeper pin needs blocks that the member has not confirmed.
      const isHeld = before?.maxDepth === pin.maxDepth && wasHeld(last, before)
      if (isHeld === isCovered(last, pin)) continue
      const exceptions = isHeld ? 'edited' : 'gained'
      last[exceptions] ??= new CidSet()
      last[exceptions].add(pin.cid)
    }
  }

  /**
   * Whether a member held a pin. If it has stopped while this peer was not running, it is presumed to hold its pins from
   * before `presumedAt`.
   */
  held(peer: PeerId, pin: Pin, presumedAt = Number.NEGATIVE_INFINITY): boolean {
    const last = this.#confirmations.get(peer)
    return last === undefined ? predates(pin, presumedAt) : wasHeld(last, pin)
  }

  saw(peer: PeerId, cid: CidText): void {
    const last = this.#confirmations.get(peer)
    if (last === undefined) return
    last.seen ??= new CidSet()
    last.seen.add(cid)
  }

  /** Like `held`, but also true if a status has shown the replica since, or if nothing is known about the member. */
  mayHold(peer: PeerId, pin: Pin): boolean {
    const last = this.#confirmations.get(peer)
    return last === undefined || wasHeld(last, pin) || last.seen?.has(pin.cid) === true
  }

  /** Whether a member held a pin that has not been edited since. */
  heldAsWritten(peer: PeerId, pin: Pin): boolean {
    const last = this.#confirmations.get(peer)
    return last !== undefined && predates(pin, last.at) && wasHeld(last, pin)
  }

  /** Writes only when a member has gone or returned. */
  #save(absent: readonly (readonly [PeerId, Confirmation])[]): void {
    const { logger } = this.#deps
    const peers = `${absent.map(([peer]) => peer)}`
    if (this.#saved === undefined || this.#saved === peers) return
    this.#saved = peers
    // A member that lacked too many pins to list has confirmed none.
    const stored = absent.map(([peer, { at, report }]) => ({
      peer,
      at: report.deviating === undefined ? 0 : at,
      lacking: [...(report.deviating ?? [])],
    }))
    // A failing disk is reported by the stores that matter more.
    this.#state
      .write({ peers: stored })
      .catch((err: unknown) => logger.debug('cannot save which replicas the absent peers had', { err }))
  }
}

const wasHeld = (last: Confirmation, pin: Pin): boolean => isCovered(last, pin) && last.report.stateOf(pin) === 'pinned'

/** A report lists only deviations, so it says nothing about a pin that has been allocated to its peer since. */
const isCovered = ({ at, edited, gained }: Confirmation, pin: Pin): boolean =>
  (predates(pin, at) || edited?.has(pin.cid) === true) && !gained?.has(pin.cid)

/** Peers store whole seconds, so the timestamp is rounded up. */
export const predates = ({ timestamp = 0n }: Pick<Pin, 'timestamp'>, ms: number): boolean =>
  millisOf(timestamp) + 999 < ms
