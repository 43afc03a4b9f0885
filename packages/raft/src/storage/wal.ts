import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { ClusterError, isClusterError, type Logger } from '@cluster/interface'
import { diskFailed } from '@cluster/runtime/files'
import type { Index, NodeId } from '../core/types.ts'
import { ByteReader } from './bytes.ts'
import type { FileSystem, OpenFile } from './file-system.ts'
import { FrameEncoder } from './frame.ts'
import { LogImage } from './log-image.ts'
import { type FrameContent, isEmpty, isGroupState, readRecord } from './record.ts'
import {
  encodeSegmentHeader,
  gapBefore,
  type SegmentVersion,
  scanSegment,
  segmentName,
  sequenceOf,
  writeZeros,
} from './segment.ts'

interface Segment {
  readonly path: string
  readonly sequence: number
  /** The number of frames in this segment. Only the last segment may have none. */
  frames: number
  /** The highest index in this segment, excluding entries truncated later; 0 if there are none. */
  lastIndex: Index
}

/** A preallocated segment that has not been renamed into place yet. */
interface SpareSegment {
  readonly file: OpenFile
  readonly version: SegmentVersion
  /** The size in bytes with which the file was preallocated. */
  readonly size: number
  readonly salt: number
  readonly end: number
}

interface WritableSegment extends Segment, Omit<SpareSegment, 'end'> {
  end: number
}

/**
 * If no preallocated segment is ready, a write has to wait while a new segment is allocated. That segment is limited to
 * this size, to keep the wait short. The segment after it is preallocated in the background at full size.
 */
const AWAITED_SEGMENT_BYTES_MAX = 1 << 20

export interface WalOptions {
  readonly folder: string
  readonly nodeId: NodeId
  /**
   * The size of a preallocated segment in bytes. A segment allocated while a write is waiting may be smaller, and an
   * oversized write extends its segment.
   */
  readonly segmentBytes: number
  readonly fs: FileSystem
  readonly logger: Logger
}

const SPARE_NAME = 'spare.tmp'

/**
 * The write-ahead log, in append-only segment files. Format: packages/raft/docs/wal-format.md. Calls must not overlap,
 * except `removeBelow`. After a failure, every call but `close` throws the same error, because the kernel may have
 * dropped the unwritten pages.
 */
export class Wal {
  readonly image = new LogImage()
  readonly #options: WalOptions
  readonly #encoder = new FrameEncoder()
  readonly #segments: Segment[] = []
  #current: WritableSegment | undefined
  #spare: Promise<SpareSegment | undefined> | undefined
  #nextFrame = 1
  #isNew = false
  #failure: ClusterError | undefined
  #removing: Promise<void> = Promise.resolve()

  private constructor(options: WalOptions) {
    this.#options = options
  }

  /** Reads the whole log into `image`. Throws DATA_DAMAGED, WRONG_CLUSTER, DISK_FAILED. */
  static async open(options: WalOptions): Promise<Wal> {
    const wal = new Wal(options)
    try {
      await wal.#open()
    } catch (err) {
      await wal.close()
      throw isClusterError(err) ? err : diskFailed(options.folder, err)
    }
    return wal
  }

  /**
   * Whether no segment file existed when the log was opened. A log that exists but is empty still has a segment file.
   */
  get isNew(): boolean {
    return this.#isNew
  }

  /** Appends `content` atomically, and resolves when it is durable. */
  async append(content: FrameContent): Promise<void> {
    if (this.#failure) throw this.#failure
    if (isEmpty(content)) return
    try {
      await this.#append(content)
    } catch (err) {
      this.#failure = diskFailed(this.#current?.path ?? this.#options.folder, err)
      throw this.#failure
    }
  }

  /** Deletes segments whose entries are all below `index`. */
  removeBelow(index: Index): Promise<void> {
    const removal = this.#removing.then(async () => {
      if (this.#failure) throw this.#failure
      try {
        await this.#removeBelow(index)
      } catch (err) {
        this.#failure = diskFailed(this.#options.folder, err)
        throw this.#failure
      }
    })
    this.#removing = removal.catch(() => undefined)
    return removal
  }

  async close(): Promise<void> {
    this.#failure ??= new ClusterError('STOPPED', {})
    await this.#removing
    const spare = await this.#spare
    await spare?.file.close()
    await this.#current?.file.close()
    this.#current = undefined
    this.#spare = undefined
  }

  async #open(): Promise<void> {
    const { fs, folder } = this.#options
    const names = await fs.list(folder)
    if (names.includes(SPARE_NAME)) await fs.remove(join(folder, SPARE_NAME))
    const sequences = names.map(sequenceOf).filter((sequence) => sequence !== undefined)
    for (const [i, sequence] of sequences.entries()) {
      const gap = gapBefore(folder, sequences, i)
      if (gap) throw gap
      await this.#read(join(folder, segmentName(sequence)), sequence, i === sequences.length - 1)
    }
    this.#isNew = sequences.length === 0
    if (this.#isNew) await this.#rotate(1, 2)
  }

  async #read(path: string, sequence: number, isLast: boolean): Promise<void> {
    const { fs, nodeId, folder } = this.#options
    const file = await fs.open(path, isLast ? 'durable' : 'read')
    let keepOpen = false
    try {
      const segment = { path, sequence, frames: 0, lastIndex: 0 }
      let lastFrame: number | undefined
      const scan = await scanSegment(file, {
        path,
        sequence,
        isLast,
        firstFrame: this.#segments.length > 0 ? this.#nextFrame : undefined,
        onFrame: (number, payload, offset) => {
          lastFrame = offset
          this.#replay(segment, payload)
          this.#nextFrame = number + 1
        },
      })
      if (scan.header.nodeId !== nodeId) {
        throw new ClusterError('WRONG_CLUSTER', {
          folder,
          why: `its log was written by ${scan.header.nodeId}, not by ${nodeId}`,
          writtenBy: scan.header.nodeId,
        })
      }
      segment.frames = scan.frames
      this.#segments.push(segment)
      if (scan.tornEnd !== undefined) {
        this.#options.logger.warn('discarded a torn write at the end of the log', {
          file: path,
          from: scan.end,
          to: scan.tornEnd,
        })
        // Overwrite the torn write with zeros. If the next frame written at this offset is shorter, leftover bytes of
        // the torn write would otherwise remain after it.
        await writeZeros(file, scan.end, scan.tornEnd)
      }
      if (!isLast) return
      if (lastFrame !== undefined) await rewrite(file, lastFrame, scan.end)
      const { version, size, salt } = scan.header
      this.#current = Object.assign(segment, { file, version, size, salt, end: scan.end })
      keepOpen = true
    } finally {
      if (!keepOpen) await file.close()
    }
  }

  #replay(segment: Segment, payload: Buffer): void {
    const reader = new ByteReader(payload)
    while (!reader.done) {
      const record = readRecord(reader)
      this.image.apply(record)
      if (record.type === 'truncate') this.#forgetFrom(record.from)
      else if (record.type === 'reset') this.#forgetFrom(1)
      else if (record.type === 'entry') segment.lastIndex = record.entry.index
      // `#forgetFrom` only updates the segments in `#segments`. The segment being read is not in that list yet, so
      // update it here.
      if (record.type === 'truncate') segment.lastIndex = Math.min(segment.lastIndex, record.from - 1)
      if (record.type === 'reset') segment.lastIndex = 0
    }
  }

  /** Records that the entries from `from` on were truncated. */
  #forgetFrom(from: Index): void {
    for (const segment of this.#segments) segment.lastIndex = Math.min(segment.lastIndex, from - 1)
  }

  async #append(content: FrameContent): Promise<void> {
    let current = this.#writable()
    // If this write starts a new segment, it must include the hard state, so that older segments can be deleted.
    const withState = { ...content, hardState: content.hardState ?? this.image.hardState }
    const isFull = current.frames > 0 && current.end + FrameEncoder.bytesMax(withState) > current.size
    // Switch to segment version 2 if the hard state needs it, so that a release before 1.0.0 reports an unsupported
    // format instead of corruption.
    const version = isGroupState(withState.hardState) ? 2 : current.version
    if (isFull || version !== current.version) {
      await this.#rotate(current.frames > 0 ? current.sequence + 1 : current.sequence, version)
      current = this.#writable()
    }
    const frame = this.#encoder.encode(current.frames === 0 ? withState : content, this.#nextFrame, current.salt)
    await current.file.write(frame, current.end)
    current.end += frame.length
    current.frames++
    this.#nextFrame++
    if (content.hardState) this.image.hardState = content.hardState
    if (content.reset) this.#forgetFrom(1)
    if (content.truncateFrom !== undefined) this.#forgetFrom(content.truncateFrom)
    current.lastIndex = content.entries.at(-1)?.index ?? current.lastIndex
    if (!this.#spare && current.end * 2 > current.size) this.#prepareSpare()
  }

  #writable(): WritableSegment {
    if (!this.#current) throw new Error('the log is not open')
    return this.#current
  }

  /** Switches to a new segment. If the current segment has no frames, the new one replaces it. */
  async #rotate(sequence: number, version: SegmentVersion): Promise<void> {
    const { fs, folder, segmentBytes } = this.#options
    let spare = await this.#spare
    this.#spare = undefined
    if (spare && spare.version !== version) {
      await spare.file.close()
      spare = undefined
    }
    // If preallocation failed, try again: the disk may have free space by now.
    spare ??= await this.#makeSpare(sequence, version, Math.min(segmentBytes, AWAITED_SEGMENT_BYTES_MAX))
    const path = join(folder, segmentName(sequence))
    await fs.rename(join(folder, SPARE_NAME), path)
    await fs.syncFolder(folder)
    await this.#current?.file.close()
    this.#current = { ...spare, path, sequence, frames: 0, lastIndex: 0 }
    if (this.#segments.at(-1)?.sequence === sequence) this.#segments.pop()
    this.#segments.push(this.#current)
  }

  /** Preallocates the next segment in the background, so that no write has to wait for it. */
  #prepareSpare(): void {
    const { sequence, version } = this.#writable()
    const { fs, folder, segmentBytes } = this.#options
    const make = async () => {
      // A whole segment could take the last free space, and so make the writes of other stores fail.
      const isTight = fs.freeBytes !== undefined && (await fs.freeBytes(folder)) < 4 * segmentBytes
      return this.#makeSpare(
        sequence + 1,
        version,
        isTight ? Math.min(segmentBytes, AWAITED_SEGMENT_BYTES_MAX) : segmentBytes,
      )
    }
    this.#spare = make().catch((err: unknown) => {
      this.#options.logger.warn('cannot preallocate the next log segment', { err })
      return undefined
    })
  }

  async #makeSpare(sequence: number, version: SegmentVersion, size: number): Promise<SpareSegment> {
    const { fs, folder, nodeId } = this.#options
    const path = join(folder, SPARE_NAME)
    const salt = randomInt(2 ** 32)
    const header = encodeSegmentHeader({ version, sequence, salt, size, nodeId })
    const file = await fs.open(path, 'create')
    try {
      await file.write(header, 0)
      await writeZeros(file, header.length, size)
      await file.datasync()
    } catch (err) {
      // Remove the partial file, since it may occupy the last free disk space. That space is needed to write a
      // snapshot, without which old segments cannot be deleted. If the removal fails too, report the original error.
      await fs.remove(path).catch(() => undefined)
      throw err
    } finally {
      await file.close()
    }
    return { file: await fs.open(path, 'durable'), version, size, salt, end: header.length }
  }

  async #removeBelow(index: Index): Promise<void> {
    const { fs, folder } = this.#options
    for (;;) {
      const [oldest, next] = this.#segments
      if (!oldest || !next || oldest.lastIndex >= index || next.frames === 0) return
      await fs.remove(oldest.path)
      // Delete oldest first and sync after each, so that a crash leaves no gap between segments.
      await fs.syncFolder(folder)
      this.#segments.shift()
    }
  }
}

/**
 * Rewrites the last frame at startup, to make sure that the frame is durable. The previous process may have failed to
 * write it to disk. Linux marks the pages as clean after such a failure, so the frame may exist only in the page cache.
 * A power failure would then lose that frame while keeping later ones. All earlier frames are durable, since a write
 * starts only after the previous one succeeded.
 */
async function rewrite(file: OpenFile, from: number, to: number): Promise<void> {
  const frame = Buffer.allocUnsafe(to - from)
  await file.read(frame, from)
  await file.write(frame, from)
}
