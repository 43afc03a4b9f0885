import { ClusterError, type Logger, type PeerId, type Startable } from '@cluster/interface'
import { formatBytes } from '@cluster/runtime/text'
import { Ballast, type BallastDeps, type DiskSpace, diskSpaceOf } from './ballast.ts'

/** The disk with the log and the pinset. Below its reserve, only what frees space may be written. */
export interface StateDisk {
  /** Describes the shortage and its remedy. Undefined while the disk has room. */
  readonly shortage: string | undefined
  /** Calls the listener when a shortage begins or ends. */
  onChange(listener: () => void): void
}

/** Throws PEER_FULL while the state disk is below its reserve. */
export function assertStateRoom({ self, stateDisk }: { self: PeerId; stateDisk?: StateDisk | undefined }): void {
  const shortage = stateDisk?.shortage
  if (shortage !== undefined) throw new ClusterError('PEER_FULL', { why: `peer ${self} is full: ${shortage}` })
}

/** Watches the disk of a data directory, and keeps its ballast. */
export class FolderDisk implements StateDisk, Startable {
  shortage: string | undefined
  readonly #folder: string
  readonly #logger: Logger
  readonly #ballast: Ballast
  readonly #listeners = new Set<() => void>()

  constructor(folder: string, deps: Omit<BallastDeps, 'folder' | 'onMeasured'>) {
    this.#folder = folder
    this.#logger = deps.logger
    this.#ballast = new Ballast({ ...deps, folder, onMeasured: (space) => this.#measured(space) })
  }

  async start(): Promise<void> {
    // The first request must already see a shortage. The ballast logs a measurement that fails.
    await diskSpaceOf(this.#folder).then(
      (space) => this.#measured(space),
      () => undefined,
    )
    await this.#ballast.start()
  }

  stop(): Promise<void> {
    return this.#ballast.stop()
  }

  onChange(listener: () => void): void {
    this.#listeners.add(listener)
  }

  #measured({ free, reserve, isLow }: DiskSpace): void {
    const wasLow = this.shortage !== undefined
    this.shortage = isLow
      ? `its state disk (${this.#folder}) has ${formatBytes(free)} free, less than the reserve of ${formatBytes(reserve)}. ` +
        'It accepts unpins, but no new pins or content until space is freed on that disk'
      : undefined
    if (isLow === wasLow) return
    if (isLow) this.#logger.warn(`this peer is full: ${this.shortage}`)
    else this.#logger.info('the state disk has room again')
    for (const listener of this.#listeners) listener()
  }
}
