import { type Clock, divergedError, type Logger, type PinsetDivergence, type Timer } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { withTrailer } from '@cluster/runtime/backup'
import { linesWithLogTail } from '../log/log-tail.ts'
import type { PinState } from '../log/pin-state.ts'
import type { Membership } from './membership.ts'
import type { PinsetComparison } from './pinset-comparison.ts'
import type { TransportGate } from './transport-gate.ts'

/** Maximum time that raft waits for the first pinset comparison after startup. */
const FIRST_COMPARISON_MS = 2_000

/** All methods throw DISK_FAILED. */
export interface QuarantineStore {
  /** Also throws DATA_DAMAGED. */
  read(): Promise<PinsetDivergence | undefined>
  write(divergence: PinsetDivergence): Promise<void>
  /** Returns the name of the new file. */
  savePins(backup: AsyncIterable<string>, time: string): Promise<string>
}

export interface QuarantineDeps {
  /**
   * Where the divergence and a backup of the pins are saved. If this is unset, nothing is saved, and the divergence has
   * to be detected again after a restart.
   */
  readonly quarantine?: QuarantineStore | undefined
  readonly state: PinState
  readonly raft: Pick<RaftNode, 'entriesAfter'>
  readonly raftGate: TransportGate
  readonly membership: Pick<Membership, 'stop'>
  readonly comparison: Pick<PinsetComparison, 'startAndCompare' | 'stop' | 'distrusts' | 'onDiverged'>
  /** Stops everything else that acts on the pinset. */
  readonly stopWork: () => Promise<void>
  readonly clusterId: () => string | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Takes this peer out of service when its pinset differs from the majority's (docs/operations/split-brain.md). The peer
 * is disconnected from raft, so it cannot vote, lead or send a snapshot, and no leader overwrites its pins.
 */
export class Quarantine {
  readonly #deps: QuarantineDeps
  readonly #logger: Logger
  readonly #stop = new AbortController()
  #divergence: PinsetDivergence | undefined
  #entering: Promise<unknown> | undefined
  #timer: Timer | undefined

  constructor(deps: QuarantineDeps) {
    this.#deps = deps
    this.#logger = deps.logger.child('cluster')
    deps.comparison.onDiverged((divergence) => this.#enter(divergence))
  }

  get divergence(): PinsetDivergence | undefined {
    return this.#divergence
  }

  /**
   * Opens the raft transport once the first pinset comparison has ended, unless this peer has diverged. The
   * delay is needed because a data directory restored from a backup may have a higher term than the running cluster:
   * this peer would depose the leader and could be elected with its diverged log.
   */
  async start(): Promise<void> {
    const { quarantine, comparison, raftGate, clock } = this.#deps
    const known = await quarantine?.read()
    if (known !== undefined) {
      this.#enter(known)
      await this.#entering
      return
    }
    const open = () => {
      this.#timer?.cancel()
      raftGate.open((peer) => comparison.distrusts(peer))
    }
    this.#timer = clock.schedule(FIRST_COMPARISON_MS, open)
    void comparison.startAndCompare().then(open)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#timer?.cancel()
    await this.#entering
  }

  /** Takes this peer out of service immediately. A backup of its pins is saved in the background. */
  #enter(divergence: PinsetDivergence): void {
    if (this.#divergence !== undefined || this.#stop.signal.aborted) return
    const { raftGate, comparison, stopWork, membership } = this.#deps
    this.#divergence = divergence
    const logged = (what: string) => (err: unknown) => this.#logger.error(`cannot ${what}`, { err })
    const announce = () => {
      const error = divergedError(this.#divergence ?? divergence)
      this.#logger.error(`${error.message}. Fix: ${error.fix}`)
      membership.stop(error)
    }
    this.#entering = Promise.all([
      raftGate.close().catch(logged('stop the raft transport')),
      Promise.all([comparison.stop(), stopWork()]).catch(logged('stop the background tasks')),
      this.#save(divergence).catch(logged('save the pins of this peer')).then(announce),
    ])
  }

  async #save(divergence: PinsetDivergence): Promise<void> {
    const { quarantine, state, raft, clusterId, clock } = this.#deps
    if (quarantine === undefined || divergence.file !== undefined) return
    // Write the divergence marker before the backup: the marker is small, and keeps this peer out of service after a
    // crash.
    await quarantine.write(divergence)
    const logger = this.#logger
    const facts = { cluster: clusterId() ?? null, time: new Date(clock.now()).toISOString() }
    const backup = async function* (signal: AbortSignal) {
      // Include the raft log entries that are not applied yet. After a crash, an acknowledged pin may exist only in
      // those entries.
      const index = state.appliedIndex()
      yield* withTrailer(linesWithLogTail(state, raft.entriesAfter(index), logger, { signal }), { ...facts, index })
    }
    const saved = { ...divergence, file: await quarantine.savePins(backup(this.#stop.signal), facts.time) }
    await quarantine.write(saved)
    this.#divergence = saved
  }
}
