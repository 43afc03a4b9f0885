import {
  type AbortOptions,
  type CidText,
  type Clock,
  type Logger,
  type PeerId,
  type Pin,
  type PinInfo,
  type Random,
  type ReadPass,
  type ResumableRead,
  type ScanOptions,
  type StateReader,
  TrackerStatus,
} from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import { isIpfsUnreachable, pinnedHere } from '@cluster/peer-kit'
import { type IpfsPort, isPinned } from '@cluster/peer-kit/ipfs'
import type { JsonFiles, Workers } from '@cluster/runtime'
import type { Capacity } from '../../capacity/capacity.ts'
import type { ControlledTracker } from '../../tracker/controlled-tracker.ts'
import type { CheckOptions, CheckResult } from './check.ts'

export interface ScrubberDeps {
  readonly self: PeerId
  readonly settings: Pick<ClusterSettings, 'scrubIntervalMs' | 'scrubBytesPerSecond'>
  readonly identity: { ipfsIdentity(): Promise<{ readonly error: string }> }
  readonly tracker: Pick<ControlledTracker, 'isRepairing'> & {
    status(cid: CidText, options: AbortOptions): Promise<Pick<PinInfo, 'status'>>
  }
  readonly ipfs: Pick<IpfsPort, 'pinLsCid' | 'readBack' | 'holdsBlocks'>
  readonly state: StateReader
  readonly capacity: { readonly own: Pick<Capacity['own'], 'space'> }
  /** Without it, a restart begins a new scrub. */
  readonly files: JsonFiles | undefined
  readonly random: Random
  readonly clock: Clock
  readonly logger: Logger
  readonly workers: Workers
}

/** Both keep within the limit for scrubs. */
export interface Reads {
  check(pin: Pin, options: CheckOptions, resumable?: ResumableRead): Promise<CheckResult>
  scan(options: ScanOptions): Promise<boolean>
}

/** `done`: the pin is intact, is being repaired, or has no replica here. */
type Outcome = 'done' | 'unverifiable' | 'failed'

type WholeRead = ResumableRead & { readonly skipsLeaves: boolean; readonly pass: ReadPass }

/** Lists and checks pins for the sampler and the full scrub. */
export class PinVisitor {
  readonly #deps: ScrubberDeps
  readonly #reads: Reads

  constructor(deps: ScrubberDeps, reads: Reads) {
    this.#deps = deps
    this.#reads = reads
  }

  /** An IPFS node that hangs or shuts down fails with all kinds of errors, which say nothing about the content. */
  async isOutage(err: unknown, signal: AbortSignal): Promise<boolean> {
    return signal.aborted || isIpfsUnreachable(err) || (await this.#deps.identity.ipfsIdentity()).error !== ''
  }

  /** Checks one path of a pin or, with `whole`, all its blocks. Throws only if IPFS is down or the signal fires. */
  async visit(pin: Pin, signal: AbortSignal, whole?: WholeRead): Promise<Outcome> {
    const { self, ipfs, tracker, logger } = this.#deps
    // A repair reads all blocks itself.
    if (!pinnedHere(pin, self) || tracker.isRepairing(pin.cid)) return 'done'
    const options = { priority: 'scrub', signal } as const
    try {
      // The tracker's status does not tell, because the tracker can queue a pin that IPFS has already completed.
      if (await isPinned(ipfs, pin, { signal })) {
        const how = whole && ({ depth: 'whole', pass: whole.pass, skipsLeaves: whole.skipsLeaves } as const)
        const { notChecked } = await this.#reads.check(pin, { ...options, depth: 'path', ...how }, whole)
        return notChecked === undefined ? 'done' : 'unverifiable'
      }
      if ((await tracker.status(pin.cid, { signal })).status === TrackerStatus.pinError)
        await this.#reads.check(pin, { ...options, depth: 'path', hasFailed: true })
      return 'done'
    } catch (err) {
      if (await this.isOutage(err, signal)) throw err
      logger[whole ? 'warn' : 'debug']('cannot read a pin to verify it', { cid: pin.cid, err })
      return 'failed'
    }
  }

  /** Yields pins in key order. It reopens the listing for each chunk, since a view held for days prevents compaction. */
  async *pins(from: { after?: CidText | undefined; skip?: number }, signal: AbortSignal): AsyncIterable<Pin> {
    let { after, skip = 0 } = from
    for (; ; skip = 0) {
      let pins: readonly Pin[] = []
      for await (pins of this.#deps.state.list({ signal, skip, ...(after !== undefined && { after }) }))
        if (pins.length > 0) break
      if (pins.length === 0) return
      yield* pins
      after = pins.at(-1)?.cid
    }
  }
}
