import { dirname, join } from 'node:path'
import { ClusterError, type Logger } from '@cluster/interface'
import { diskFailed } from '@cluster/runtime/files'
import type { HardState, Index, NodeId, RaftInitialState, SnapshotMeta } from '../core/types.ts'
import type { RaftStorage, SnapshotSink, SnapshotSource, StorageWrite } from '../ports.ts'
import { type FileSystem, nodeFileSystem } from './file-system.ts'
import { checkContinues, hardStateWith } from './log-image.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { Wal } from './wal.ts'

export interface FileStorageOptions {
  /** The data directory, created if missing. Only one node in one process may use it at a time. */
  readonly folder: string
  /** `open` throws WRONG_CLUSTER if the existing log belongs to a different node. */
  readonly nodeId: NodeId
  readonly logger: Logger
  /** Size of the preallocated log segments. Default 16 MiB. */
  readonly segmentBytes?: number
  /** The number of snapshots to keep on disk. Default 2. */
  readonly snapshotsKept?: number
  readonly fs?: FileSystem
}

/** Stores the log in `wal/` and snapshots in `snapshots/`. Format: packages/raft/docs/wal-format.md. */
export class FileStorage implements RaftStorage {
  readonly location: string
  readonly #options: FileStorageOptions
  readonly #fs: FileSystem
  readonly #snapshots: SnapshotFiles
  #wal: Wal | undefined
  #lastIndex: Index = 0

  constructor(options: FileStorageOptions) {
    this.#options = options
    this.location = join(options.folder, 'wal')
    this.#fs = options.fs ?? nodeFileSystem
    this.#snapshots = new SnapshotFiles({
      folder: join(options.folder, 'snapshots'),
      kept: options.snapshotsKept ?? 2,
      fs: this.#fs,
      logger: options.logger,
    })
  }

  async open(): Promise<Omit<RaftInitialState, 'applied'>> {
    const { folder, nodeId, logger, segmentBytes = 16 << 20 } = this.#options
    const walFolder = this.location
    try {
      await this.#makeFolders([walFolder, join(folder, 'snapshots')])
      await this.#snapshots.open()
    } catch (err) {
      throw diskFailed(folder, err)
    }
    const snapshot = await this.#newestMeta()
    const wal = await Wal.open({ folder: walFolder, nodeId, segmentBytes, fs: this.#fs, logger })
    this.#wal = wal
    try {
      return await this.#join(wal, snapshot, walFolder)
    } catch (err) {
      await this.close()
      throw err
    }
  }

  async write(write: StorageWrite): Promise<void> {
    const last = write.truncateFrom === undefined ? this.#lastIndex : Math.min(this.#lastIndex, write.truncateFrom - 1)
    checkContinues(last, write.entries)
    await this.#openWal().append(write)
    this.#lastIndex = last + write.entries.length
  }

  compact(index: Index): Promise<void> {
    return this.#openWal().removeBelow(index)
  }

  createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink> {
    this.#openWal()
    return this.#snapshots.create(meta)
  }

  newestSnapshot(): Promise<SnapshotSource | undefined> {
    this.#openWal()
    return this.#snapshots.newest()
  }

  async resetTo(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void> {
    const wal = this.#openWal()
    await wal.append({ reset: meta, truncateFrom: undefined, entries: [], hardState })
    this.#lastIndex = meta.index
    await wal.removeBelow(meta.index + 1)
  }

  async close(): Promise<void> {
    const wal = this.#wal
    this.#wal = undefined
    await wal?.close()
  }

  #openWal(): Wal {
    if (!this.#wal) throw new ClusterError('STOPPED', {})
    return this.#wal
  }

  async #makeFolders(folders: readonly string[]): Promise<void> {
    for (const folder of folders) await this.#fs.makeFolder(folder)
    await this.#fs.syncFolder(this.#options.folder)
    await this.#fs.syncFolder(dirname(this.#options.folder))
  }

  async #newestMeta(): Promise<SnapshotMeta | undefined> {
    const newest = await this.#snapshots.newest()
    await newest?.close()
    return newest?.meta
  }

  /** Reconciles the log with the newest snapshot, completing an installation that a crash interrupted. */
  async #join(wal: Wal, snapshot: SnapshotMeta | undefined, file: string) {
    const { image } = wal
    const gap = image.gapTo(snapshot, !wal.isNew)
    if (gap) throw new ClusterError('DATA_DAMAGED', { file, offset: 0, why: gap })
    this.#lastIndex = image.lastIndex
    if (snapshot && image.isSupersededBy(snapshot)) {
      await this.resetTo(snapshot, hardStateWith(image.hardState, snapshot))
      image.reset(snapshot.index)
    }
    const entries = image.entries
    // Drop the storage's reference to the entries, since the Raft core owns them from now on.
    image.entries = []
    return { hardState: image.hardState, snapshot, entries }
  }
}
