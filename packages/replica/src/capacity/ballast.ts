import { randomFillSync } from 'node:crypto'
import { appendFile, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Clock, Logger, Startable } from '@cluster/interface'
import { type Loop, Workers } from '@cluster/runtime'
import { measureDisk } from '@cluster/runtime/files'
import { BALLAST_FILE } from '@cluster/runtime/folder-swap'
import { formatBytes } from '@cluster/runtime/text'

const MB = 1_000_000
/** Enough to open every LevelDB, each of which rewrites its log then, and for a few compactions. */
const BALLAST_MAX = 64 * MB
const BALLAST_DIVISOR = 8
/** Below the default reserve of IPFS, so that a peer whose IPFS has filled a shared disk still accepts pins. */
const RESERVE_MAX = 256 * MB
const RESERVE_DIVISOR = 40
/** The disk is measured again after each chunk, so that the ballast never takes the last free space. */
const CHUNK_BYTES = 2 * MB
/** With this much free space, the ballast is not urgent, and a short-lived peer never writes one. */
const AMPLE_BYTES = 10_000 * MB
const AMPLE_DELAY_MS = 60_000
/** The disk is measured before a writer of 1 GB/s could fill it. */
const BYTES_PER_MS = MB
const MIN_INTERVAL_MS = 200
const MAX_INTERVAL_MS = 10_000

/** The disk of a directory, in bytes (docs/internals/capacity.md#the-state-disk). */
export interface DiskSpace {
  /** The free space, without what belongs to the ballast, even if that is released. */
  readonly free: number
  readonly reserve: number
  readonly isLow: boolean
  /** The free space according to the file system. */
  readonly available: number
  readonly ballast: { readonly path: string; readonly size: number; readonly fullSize: number }
  readonly device: number
}

/** Measures the disk that has, or will have, `folder`. */
export async function diskSpaceOf(folder: string): Promise<DiskSpace> {
  const own = await nearestExisting(folder)
  const path = join(folder, BALLAST_FILE)
  const { size } = await stat(path).catch(() => ({ size: 0 }))
  const { total, free: available } = await measureDisk(own.path)
  const fullSize = Math.min(Math.floor(total / BALLAST_DIVISOR / MB) * MB, BALLAST_MAX)
  const reserve = Math.min(Math.floor(total / RESERVE_DIVISOR), RESERVE_MAX)
  const free = Math.max(available - Math.max(fullSize - size, 0), 0)
  return { free, reserve, isLow: free < reserve, available, ballast: { path, size, fullSize }, device: own.device }
}

async function nearestExisting(path: string): Promise<{ path: string; device: number }> {
  try {
    return { path, device: (await stat(path)).dev }
  } catch (err) {
    if (dirname(path) === path) throw err
    return nearestExisting(dirname(path))
  }
}

/** Deletes the ballast if the stores in `folder` may need its space to open. A failure is left for them to report. */
export async function releaseBallastToOpen(folder: string): Promise<void> {
  try {
    const { available, ballast } = await diskSpaceOf(folder)
    if (available < ballast.size) await rm(ballast.path)
  } catch {
    // A disk that cannot be measured or changed makes the stores fail too, with an error that names the file.
  }
}

export interface BallastDeps {
  readonly folder: string
  readonly clock: Clock
  readonly logger: Logger
  readonly workers?: Workers
  readonly onMeasured?: (space: DiskSpace) => void
}

/** Keeps a file of random bytes on the disk of a directory. Deletes it when the disk is full, and restores it later. */
export class Ballast implements Startable {
  readonly #deps: BallastDeps
  readonly #loop: Loop
  #startedAt = 0
  #device: number | undefined
  /** Reused while the file is written, since the process would keep the memory of one buffer per chunk. */
  #chunk: Buffer | undefined

  constructor(deps: BallastDeps) {
    this.#deps = deps
    const { folder, workers = new Workers(deps) } = deps
    const name = `watching the disk of ${folder}`
    this.#loop = workers.add({ name, intervalMs: MAX_INTERVAL_MS, run: () => this.#adjust() })
  }

  start(): Promise<void> {
    this.#startedAt = this.#deps.clock.monotonic()
    return this.#loop.start()
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  /** Returns the time until the next measurement. */
  async #adjust(): Promise<number> {
    const { folder, clock, logger, onMeasured } = this.#deps
    const space = await diskSpaceOf(folder)
    const { available, reserve, isLow, ballast } = space
    onMeasured?.(space)
    this.#device ??= space.device
    // While the disk is unmounted, the file would be created in its mount point.
    if (space.device !== this.#device) return MAX_INTERVAL_MS
    const isDue = available < AMPLE_BYTES || clock.monotonic() - this.#startedAt >= AMPLE_DELAY_MS
    if (ballast.size > 0 && available < reserve / 2) {
      await rm(ballast.path, { force: true })
      logger.warn(`the disk is full: released the ballast of ${formatBytes(ballast.size)}`, { file: ballast.path })
    } else if (ballast.size < ballast.fullSize && !isLow && isDue) {
      // Zeros would take no space on a file system that compresses.
      this.#chunk ??= Buffer.allocUnsafeSlow(CHUNK_BYTES)
      const chunk = randomFillSync(this.#chunk.subarray(0, ballast.fullSize - ballast.size))
      await appendFile(ballast.path, chunk, { mode: 0o600 })
      return 0
    }
    this.#chunk = undefined
    return Math.min(Math.max(available / BYTES_PER_MS, MIN_INTERVAL_MS), MAX_INTERVAL_MS)
  }
}
