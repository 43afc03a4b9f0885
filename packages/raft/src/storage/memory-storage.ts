import { ClusterError } from '@cluster/interface'
import type { Entry, HardState, Index, RaftInitialState, SnapshotMeta } from '../core/types.ts'
import type { RaftStorage, SnapshotSink, SnapshotSource, StorageWrite } from '../ports.ts'
import { checkContinues, hardStateWith, LogImage } from './log-image.ts'

interface MemorySnapshot {
  readonly meta: SnapshotMeta
  readonly chunks: readonly Uint8Array[]
}

/** The data that outlives a `MemoryStorage`, as a disk outlives a process. */
export class MemoryDisk {
  readonly image = new LogImage()
  snapshots: readonly MemorySnapshot[] = []
}

/** A storage for tests and for nodes that need not survive a restart. */
export class MemoryStorage implements RaftStorage {
  readonly #disk: MemoryDisk
  #isOpen = false

  constructor(disk = new MemoryDisk()) {
    this.#disk = disk
  }

  async open(): Promise<Omit<RaftInitialState, 'applied'>> {
    this.#isOpen = true
    const { image } = this.#disk
    const snapshot = this.#newest()?.meta
    if (snapshot && image.isSupersededBy(snapshot)) {
      image.reset(snapshot.index)
      image.hardState = hardStateWith(image.hardState, snapshot)
    }
    return { hardState: image.hardState, snapshot, entries: [...image.entries] }
  }

  async write({ truncateFrom, entries, hardState }: StorageWrite): Promise<void> {
    const image = this.#openImage()
    const last = truncateFrom === undefined ? image.lastIndex : Math.min(image.lastIndex, truncateFrom - 1)
    checkContinues(last, entries)
    if (truncateFrom !== undefined) image.truncate(truncateFrom)
    for (const entry of entries) image.append(copyOf(entry))
    if (hardState) image.hardState = hardState
  }

  async compact(index: Index): Promise<void> {
    this.#openImage().dropBelow(index)
  }

  async createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink> {
    this.#openImage()
    const chunks: Uint8Array[] = []
    return {
      write: async (chunk) => void chunks.push(Uint8Array.from(chunk)),
      commit: async () => {
        const others = this.#disk.snapshots.filter((s) => s.meta.index !== meta.index || s.meta.term !== meta.term)
        this.#disk.snapshots = [...others, { meta, chunks }]
        const newest = this.#newest()
        this.#disk.snapshots = newest ? [newest] : []
      },
      abort: async () => undefined,
    }
  }

  async newestSnapshot(): Promise<SnapshotSource | undefined> {
    this.#openImage()
    const snapshot = this.#newest()
    if (!snapshot) return undefined
    return {
      meta: snapshot.meta,
      size: snapshot.chunks.reduce((size, chunk) => size + chunk.length, 0),
      read: async function* () {
        yield* snapshot.chunks
      },
      close: async () => undefined,
    }
  }

  async resetTo(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void> {
    const image = this.#openImage()
    image.reset(meta.index)
    if (hardState) image.hardState = hardState
  }

  async close(): Promise<void> {
    this.#isOpen = false
  }

  #newest(): MemorySnapshot | undefined {
    return [...this.#disk.snapshots].sort((a, b) => b.meta.index - a.meta.index || b.meta.term - a.meta.term)[0]
  }

  #openImage(): LogImage {
    if (!this.#isOpen) throw new ClusterError('STOPPED', {})
    return this.#disk.image
  }
}

/** Copies the data as a real disk would, since the caller may reuse its buffer. */
const copyOf = (entry: Entry): Entry => ({ ...entry, data: Uint8Array.from(entry.data) })
