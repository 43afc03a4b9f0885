import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  type Logger,
  type PinCallOptions,
} from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { DiskSync } from './disk-sync.ts'
import { type Durability, SYNC_FIX } from './durability.ts'
import type { KuboRpc } from './rpc.ts'

/** Kubo may be restarted with another configuration between two requests. */
const DURABILITY_TTL_MS = 60_000
/** A download is flushed each time that it has grown by this many blocks, which are 16 MiB of a large file. */
const EARLY_FLUSH_BLOCKS = 64

interface FlusherDeps {
  readonly rpc: Pick<KuboRpc, 'outages'>
  readonly clock: Clock
  readonly log: Logger
  readonly inspect: () => Promise<Durability>
}

/**
 * Makes Kubo's blocks durable if Kubo does not. It flushes their whole file system, because Kubo does not say which
 * blocks a pin has fetched, and one flush is much cheaper than an fsync for each file.
 */
export class Flusher {
  readonly #deps: FlusherDeps
  #known: { readonly durability: Durability; readonly outages: number; readonly until: number } | undefined
  #disk: DiskSync | undefined
  #last: Promise<unknown> = Promise.resolve()
  /** The flush that has not begun yet, and so covers the writes of every caller until then. */
  #next: Promise<void> | undefined
  #isStopped = false

  constructor(deps: FlusherDeps) {
    this.#deps = deps
  }

  /** Resolves once all that Kubo has written so far is on disk, if that is in this peer's power. */
  flush({ signal }: AbortOptions): Promise<void> {
    if (this.#next === undefined) {
      this.#next = this.#last.then(() => {
        this.#next = undefined
        return this.#flush()
      })
      // The callers get the error.
      this.#last = this.#next.catch(() => {})
    }
    return unlessAborted(this.#next, signal)
  }

  /** Flushes after a download, and also while it runs, so that little is left to write at its end. */
  async alongside(
    options: PinCallOptions,
    download: (onProgress: NonNullable<PinCallOptions['onProgress']>) => Promise<void>,
  ): Promise<void> {
    let flushed = 0
    let failure: unknown
    let early: Promise<void> | undefined
    await download((progress) => {
      options.onProgress?.(progress)
      const { blocks = 0 } = progress
      if (blocks < flushed + EARLY_FLUSH_BLOCKS) return
      flushed = blocks
      early = this.flush({}).catch((err: unknown) => {
        failure ??= err
      })
    })
    await this.flush(options)
    await early
    // The kernel reports a failed write only once, so a later flush would succeed.
    if (failure !== undefined) throw failure
  }

  stop(): void {
    this.#isStopped = true
    this.#disk?.close()
  }

  async #flush(): Promise<void> {
    const durability = await this.#durability()
    if (this.#isStopped) throw new ClusterError('STOPPED', {})
    if (durability.by !== 'peer') return
    const { folder, isFuse } = durability
    if (this.#disk?.folder !== folder) {
      this.#disk?.close()
      this.#disk = new DiskSync(folder)
    }
    // The files of a FUSE server such as mergerfs are on other file systems of this machine.
    await this.#disk.run(isFuse ? 'all' : 'one').catch((cause: unknown) => {
      const why = `cannot flush Kubo's blocks in ${folder}: ${errorText(cause)}. Check that disk, or ${SYNC_FIX}`
      throw new ClusterError('IPFS_FAILED', { why }, { cause })
    })
  }

  async #durability(): Promise<Durability> {
    const { rpc, clock, log, inspect } = this.#deps
    const [known, { outages }] = [this.#known, rpc]
    if (known?.outages === outages && clock.monotonic() < known.until) return known.durability
    const durability = await inspect()
    const risk = riskOf(durability)
    if (risk !== undefined && risk !== (known && riskOf(known.durability)))
      log.warn(`a power failure may lose acknowledged content, since ${risk}`)
    this.#known = { durability, outages, until: clock.monotonic() + DURABILITY_TTL_MS }
    return durability
  }
}

function riskOf(durability: Durability): string | undefined {
  if (durability.by === 'kubo') return undefined
  if (durability.by !== 'peer')
    return `this peer cannot flush Kubo's disk. Fix: ${SYNC_FIX}, or set ipfs_connector.ipfshttp.blocks_disk`
  return durability.isFuse
    ? `Kubo's blocks are on a FUSE file system, which ignores a flush. Fix: ${SYNC_FIX}`
    : undefined
}
