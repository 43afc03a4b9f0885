import { randomUUID } from 'node:crypto'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { ClusterError, errorText } from '@cluster/interface'

const CHUNK_BYTES = 256 * 1024
/**
 * Paths that mean the standard input. `/dev/stdin` is not opened as a file, because that fails if the standard input is
 * a socket, as under ssh or Node's `spawn`.
 */
const STDIN_PATHS = ['-', '/dev/stdin']

/** An input that can be read more than once: first to verify it, then to apply it. */
export interface Rereadable extends AsyncDisposable {
  /** The name for messages: the path, or `stdin`. */
  readonly name: string
  /** Whether the input is the standard input, which then cannot be used to prompt the user. */
  readonly isStdin: boolean
  /** The input from its first byte. Use one reader at a time. */
  read(): AsyncGenerator<Uint8Array>
  close(): Promise<void>
}

/**
 * Opens a file, a pipe or the standard input (`-`). A pipe is copied to a temporary file during the first read. That
 * file is unlinked before any data is written, so it stays private and disappears even if the process crashes. Throws
 * BAD_REQUEST.
 */
export async function openRereadable(path: string, stdin: () => Readable = () => process.stdin): Promise<Rereadable> {
  if (STDIN_PATHS.includes(path)) return spooled(stdin(), { name: 'stdin', isStdin: true })
  const file = await open(path).catch((err: unknown) => {
    throw new ClusterError('BAD_REQUEST', { why: errorText(err) }, { cause: err })
  })
  const stats = await file.stat()
  const close = () => file.close()
  if (stats.isFile())
    return { name: path, isStdin: false, read: () => chunksOf(file), close, [Symbol.asyncDispose]: close }
  if (!stats.isDirectory()) return spooled(file.createReadStream(), { name: path, isStdin: false })
  await close()
  throw new ClusterError('BAD_REQUEST', { why: `${path} is a directory` })
}

async function spooled(pipe: Readable, about: Pick<Rereadable, 'name' | 'isStdin'>): Promise<Rereadable> {
  const failed = (err: unknown): never => {
    pipe.destroy()
    const why = `cannot spool ${about.name} to ${tmpdir()}: ${errorText(err)}. Fix: set TMPDIR to a directory with enough space, or pass a file`
    throw new ClusterError('BAD_REQUEST', { why }, { cause: err })
  }
  const spool = await anonymousFile().catch(failed)
  const source: AsyncIterator<Uint8Array> = pipe[Symbol.asyncIterator]()
  const close = async () => {
    pipe.destroy()
    await spool.close()
  }
  return {
    ...about,
    async *read() {
      yield* chunksOf(spool)
      for (let next = await source.next(); next.done !== true; next = await source.next()) {
        await spool.appendFile(next.value).catch(failed)
        yield next.value
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

async function anonymousFile(): Promise<FileHandle> {
  const path = join(tmpdir(), `ipfs-cluster-${randomUUID()}`)
  const file = await open(path, 'ax+', 0o600)
  await unlink(path)
  return file
}

async function* chunksOf(file: FileHandle): AsyncGenerator<Uint8Array> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.allocUnsafe(CHUNK_BYTES), position })
    if (bytesRead === 0) return
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}
