import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import { diskFailed } from '@cluster/runtime/files'
import type { Index, SnapshotMeta, Term } from '../core/types.ts'
import type { SnapshotSink, SnapshotSource } from '../ports.ts'
import { ByteReader, ByteWriter, FormatError, VARINT_BYTES_MAX } from './bytes.ts'
import type { FileSystem, OpenFile } from './file-system.ts'
import { configurationBytesMax, readConfiguration, writeConfiguration } from './record.ts'

/**
 * A snapshot file consists of: magic, u32 version, data, metadata, trailer. The trailer comes last because the size and
 * checksum of the data are known only at the end. It holds: u64 data length, u32 crc32 of the data, u32 metadata
 * length, u32 crc32 of the rest (magic, version, metadata and the first 16 trailer bytes), end magic. Numbers are
 * little endian.
 */
const MAGIC = Buffer.from('RAFTSNAP')
const END_MAGIC = Buffer.from('SNAP-END')
const VERSION = 1
const HEAD_BYTES = 12
const TRAILER_BYTES = 28
const META_BYTES_MAX = 16 << 20
const READ_BYTES = 64 << 10
/**
 * While writing a snapshot, sync the file each time this many bytes have been written. A larger sync would delay
 * concurrent writes to the log.
 */
const SYNC_EVERY_BYTES = 4 << 20

const HEAD = Buffer.concat([MAGIC, Buffer.from([VERSION, 0, 0, 0])])

interface SnapshotName {
  readonly index: Index
  readonly term: Term
  readonly name: string
}

const nameOf = ({ term, index }: SnapshotMeta): string => `${term}-${index}.snapshot`

function parseName(name: string): SnapshotName | undefined {
  const match = /^(\d{1,16})-(\d{1,16})\.snapshot$/.exec(name)
  return match ? { term: Number(match[1]), index: Number(match[2]), name } : undefined
}

const newestFirst = (a: SnapshotName, b: SnapshotName): number => b.index - a.index || b.term - a.term

function encodeMeta(meta: SnapshotMeta): Buffer {
  const writer = new ByteWriter(Buffer.alloc(3 * VARINT_BYTES_MAX + configurationBytesMax(meta.configuration)))
  writer.varint(meta.index)
  writer.varint(meta.term)
  writer.varint(meta.configurationIndex)
  writeConfiguration(writer, meta.configuration)
  return writer.bytes.subarray(0, writer.at)
}

function decodeMeta(bytes: Buffer): SnapshotMeta {
  const reader = new ByteReader(bytes)
  const index = reader.varint()
  const term = reader.varint()
  const configurationIndex = reader.varint()
  return { index, term, configurationIndex, configuration: readConfiguration(reader) }
}

/** The snapshot directory of one node. Only the newest snapshots are kept. Format: packages/raft/docs/wal-format.md. */
export class SnapshotFiles {
  readonly #folder: string
  readonly #kept: number
  readonly #fs: FileSystem
  readonly #logger: Logger
  #sinks = 0

  constructor(options: { folder: string; kept: number; fs: FileSystem; logger: Logger }) {
    this.#folder = options.folder
    this.#kept = options.kept
    this.#fs = options.fs
    this.#logger = options.logger
  }

  /** Deletes snapshots that a crash has left unfinished. */
  async open(): Promise<void> {
    for (const name of await this.#fs.list(this.#folder)) {
      if (name.endsWith('.tmp')) await this.#fs.remove(join(this.#folder, name))
    }
  }

  /**
   * Opens the newest snapshot, or throws DATA_DAMAGED if it is corrupt. The snapshot's data is verified later, as it is
   * read.
   */
  async newest(): Promise<SnapshotSource | undefined> {
    const newest = (await this.#names())[0]
    return newest && openSnapshot(this.#fs, join(this.#folder, newest.name))
  }

  async create(meta: SnapshotMeta): Promise<SnapshotSink> {
    const path = join(this.#folder, nameOf(meta))
    const tmp = `${path}.${++this.#sinks}.tmp`
    try {
      const file = await this.#fs.open(tmp, 'create')
      const deps = { file, tmp, path, meta, fs: this.#fs, folder: this.#folder, onCommit: () => this.#prune() }
      const sink = new FileSink(deps)
      try {
        await file.write(HEAD, 0)
      } catch (err) {
        await sink.abort()
        throw err
      }
      return sink
    } catch (err) {
      throw diskFailed(tmp, err)
    }
  }

  async #names(): Promise<SnapshotName[]> {
    const names = (await this.#fs.list(this.#folder)).map(parseName)
    return names.filter((name) => name !== undefined).sort(newestFirst)
  }

  async #prune(): Promise<void> {
    try {
      // Deleting an old snapshot is safe even while it is being read: an unlinked file stays readable through open
      // descriptors.
      for (const { name } of (await this.#names()).slice(this.#kept)) await this.#fs.remove(join(this.#folder, name))
    } catch (err) {
      this.#logger.warn('cannot remove an old snapshot', { err })
    }
  }
}

interface SinkDeps {
  readonly file: OpenFile
  readonly fs: FileSystem
  readonly folder: string
  readonly tmp: string
  readonly path: string
  readonly meta: SnapshotMeta
  readonly onCommit: () => Promise<void>
}

class FileSink implements SnapshotSink {
  readonly #deps: SinkDeps
  #size = 0
  #synced = 0
  #crc = 0
  #isClosed = false
  /** The file was committed or deleted. */
  #done = false

  constructor(deps: SinkDeps) {
    this.#deps = deps
  }

  async write(chunk: Uint8Array): Promise<void> {
    const { file, tmp } = this.#deps
    try {
      await file.write(chunk, HEAD_BYTES + this.#size)
      this.#crc = crc32(chunk, this.#crc)
      this.#size += chunk.length
      if (this.#size - this.#synced < SYNC_EVERY_BYTES) return
      await file.datasync()
      this.#synced = this.#size
    } catch (err) {
      throw diskFailed(tmp, err)
    }
  }

  async commit(): Promise<void> {
    const { file, fs, tmp, path, folder, meta, onCommit } = this.#deps
    try {
      const encoded = encodeMeta(meta)
      const end = Buffer.alloc(encoded.length + TRAILER_BYTES)
      end.set(encoded)
      const trailer = end.subarray(encoded.length)
      trailer.writeBigUInt64LE(BigInt(this.#size), 0)
      trailer.writeUInt32LE(this.#crc, 8)
      trailer.writeUInt32LE(encoded.length, 12)
      trailer.writeUInt32LE(crc32(end.subarray(0, encoded.length + 16), crc32(HEAD)), 16)
      trailer.set(END_MAGIC, 20)
      await file.write(end, HEAD_BYTES + this.#size)
      await file.datasync()
      await this.#close()
      await fs.rename(tmp, path)
      this.#done = true
      await fs.syncFolder(folder)
    } catch (err) {
      throw diskFailed(path, err)
    }
    await onCommit()
  }

  async abort(): Promise<void> {
    if (this.#done) return
    this.#done = true
    const { fs, tmp } = this.#deps
    await this.#close()
    await fs.remove(tmp)
  }

  async #close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    await this.#deps.file.close()
  }
}

/** Opens a snapshot and verifies everything except its data. Throws DATA_DAMAGED. */
export async function openSnapshot(fs: FileSystem, path: string): Promise<SnapshotSource> {
  const file = await fs.open(path, 'read')
  try {
    const { meta, size, crc } = await readEnds(file, path)
    return { meta, size, read: () => readData(file, path, size, crc), close: () => file.close() }
  } catch (err) {
    await file.close()
    if (isClusterError(err)) throw err
    throw new ClusterError('DATA_DAMAGED', { file: path, offset: 0, why: errorText(err) }, { cause: err })
  }
}

async function readEnds(file: OpenFile, path: string): Promise<{ meta: SnapshotMeta; size: number; crc: number }> {
  const damaged = (offset: number, why: string) => new ClusterError('DATA_DAMAGED', { file: path, offset, why })
  const total = await file.size()
  const trailerAt = total - TRAILER_BYTES
  if (trailerAt < HEAD_BYTES) throw damaged(0, 'the file is too short for a snapshot')
  const head = Buffer.alloc(HEAD_BYTES)
  const trailer = Buffer.alloc(TRAILER_BYTES)
  await file.read(head, 0)
  await file.read(trailer, trailerAt)
  if (!head.subarray(0, 8).equals(MAGIC)) throw damaged(0, 'it is not a snapshot')
  const version = head.readUInt32LE(8)
  if (version !== VERSION)
    throw damaged(8, `its format has version ${version}, but this program reads only version ${VERSION}`)
  if (!trailer.subarray(20).equals(END_MAGIC)) throw damaged(trailerAt, 'its trailer is missing')
  const size = Number(trailer.readBigUInt64LE(0))
  const metaBytes = trailer.readUInt32LE(12)
  if (metaBytes > META_BYTES_MAX || HEAD_BYTES + size + metaBytes !== trailerAt) {
    throw damaged(trailerAt, 'the lengths in the snapshot trailer do not match the file size')
  }
  const meta = Buffer.alloc(metaBytes)
  await file.read(meta, HEAD_BYTES + size)
  const crc = crc32(trailer.subarray(0, 16), crc32(meta, crc32(head)))
  if (crc !== trailer.readUInt32LE(16)) throw damaged(HEAD_BYTES + size, 'the checksum of its metadata does not match')
  try {
    return { meta: decodeMeta(meta), size, crc: trailer.readUInt32LE(8) }
  } catch (err) {
    if (err instanceof FormatError) throw damaged(HEAD_BYTES + size, err.message)
    throw err
  }
}

async function* readData(file: OpenFile, path: string, size: number, crc: number): AsyncGenerator<Uint8Array> {
  let seen = 0
  for (let at = 0; at < size;) {
    // Allocate a buffer per chunk, since the consumer may keep it.
    const chunk = Buffer.allocUnsafeSlow(Math.min(READ_BYTES, size - at))
    const read = await file.read(chunk, HEAD_BYTES + at)
    if (read < chunk.length) {
      throw new ClusterError('DATA_DAMAGED', {
        file: path,
        offset: HEAD_BYTES + at + read,
        why: 'the data is truncated',
      })
    }
    seen = crc32(chunk, seen)
    at += chunk.length
    // Verify before yielding the last chunk: a follower that receives every chunk treats the snapshot as intact.
    if (at === size && seen !== crc) {
      const why = 'the checksum of the data does not match'
      throw new ClusterError('DATA_DAMAGED', { file: path, offset: HEAD_BYTES, why })
    }
    yield chunk
  }
}
