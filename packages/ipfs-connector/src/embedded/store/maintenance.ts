import { type Clock, ClusterError, isClusterError, type Logger } from '@cluster/interface'
import { Deadline, pause, unlessAborted } from '@cluster/runtime'
import type { BlockStore } from './block-store.ts'
import { isCorruption } from './damage.ts'
import { migrate, ROOM_FIX } from './migration.ts'
import { reindex } from './recovery.ts'

const RETRY_MS = 60_000
const PROGRESS_MS = 30_000
/** A start or a collection waits this long for the index to be rebuilt. */
const REINDEX_WAIT_MS = 10_000

export const REINDEXED = 'rebuilt the index of the embedded IPFS repository'

export interface MaintenanceDeps {
  readonly clock: Clock
  readonly log: Logger
  /** Called when blocks may have reappeared, because the index has been rebuilt. */
  readonly onReindexed: () => void
}

/** Returns a function that logs at most one line per interval, and none in the first. */
function progressLog({ clock, log }: Pick<MaintenanceDeps, 'clock' | 'log'>, message: string) {
  let loggedAt = clock.monotonic()
  return (fields: Record<string, number>): void => {
    if (clock.monotonic() - loggedAt < PROGRESS_MS) return
    loggedAt = clock.monotonic()
    log.info(message, fields)
  }
}

/** Rebuilds the index and migrates blocks in the background, since either takes hours for terabytes. */
export class Maintenance {
  readonly #store: BlockStore
  readonly #deps: MaintenanceDeps
  readonly #stopping = new AbortController()
  #reindexing: Promise<void> | undefined
  #reindexAttempt: Promise<void> | undefined
  #migrating: Promise<void> | undefined

  constructor(store: BlockStore, deps: MaintenanceDeps) {
    this.#store = store
    this.#deps = deps
  }

  startMigration(): void {
    const { index, deps } = this.#store
    if (!index.hasLegacy) return
    const { log } = this.#deps
    const progress = progressLog(this.#deps, 'migrating the embedded IPFS repository')
    log.info('migrating the embedded IPFS repository to pack files. The peer works as usual, and may be restarted', {
      folder: deps.folder,
      bytes: index.size,
    })
    this.#migrating = this.#untilDone('migrate the embedded IPFS repository', async (signal) => {
      await migrate(this.#store, signal, (bytesLeft) => progress({ bytesLeft }))
      log.info('migrated the embedded IPFS repository')
    })
  }

  /** Starts to rebuild the index if it is damaged. */
  startReindex(): void {
    const { index } = this.#store
    if (index.reindexFrom === undefined || this.#reindexing !== undefined || this.#stopping.signal.aborted) return
    const { log, onReindexed } = this.#deps
    const progress = progressLog(this.#deps, 'rebuilding the index of the embedded IPFS repository')
    this.#reindexing = this.#untilDone('rebuild the index of the embedded IPFS repository', async (signal) => {
      this.#reindexAttempt = reindex(this.#store, signal, (pack) => progress({ pack, packs: index.lengths.size }))
      await this.#reindexAttempt
      log.info(REINDEXED)
      onReindexed()
    }).finally(() => {
      this.#reindexing = undefined
      this.startReindex()
    })
  }

  /** Resolves when the running attempt to rebuild the index has succeeded or failed. */
  async afterReindex(): Promise<void> {
    await Promise.allSettled([this.#reindexAttempt])
  }

  /** Waits a little for the index to be rebuilt, and returns whether it is intact. */
  async hasIntactIndex(): Promise<boolean> {
    if (this.#reindexing !== undefined) {
      using wait = new Deadline(this.#deps.clock, REINDEX_WAIT_MS)
      await unlessAborted(this.#reindexing, wait.signal).catch(() => {})
    }
    return this.#store.index.reindexFrom === undefined
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new ClusterError('STOPPED', {}))
    await Promise.all([this.#reindexing, this.#migrating])
  }

  async #untilDone(what: string, task: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { clock, log } = this.#deps
    const { signal } = this.#stopping
    for (let attempt = 0; !signal.aborted; attempt++) {
      try {
        return await task(signal)
      } catch (err) {
        // The next write repairs a corrupt database, so one more attempt need not wait.
        if (signal.aborted || (attempt === 0 && isCorruption(err))) continue
        const fix = isClusterError(err, 'IPFS_NO_SPACE') ? ROOM_FIX : 'Check its disk'
        log.error(`cannot ${what}. No block is lost, and the peer tries again every minute. ${fix}`, { err })
        await pause(clock, RETRY_MS, signal).catch(() => {})
      }
    }
  }
}
