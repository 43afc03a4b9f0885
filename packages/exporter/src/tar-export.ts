import { Header, type HeaderData } from 'tar'
import type { GetBlock } from './blocks.ts'
import { type TarOptions, tarItemsOf } from './tar-entries.ts'
import type { UnixFsNode } from './unixfs.ts'

const RECORD = 512
const ZEROS_BYTES = 256 << 10

/**
 * Streams a UnixFS DAG as a tar archive. Entries without a modification time get `now`, and only they have a ctime,
 * which tells them from stored times. A name with a slash is an error.
 */
export async function* tarOf(
  get: GetBlock,
  root: UnixFsNode,
  now: Date,
  options: TarOptions = {},
): AsyncGenerator<Uint8Array> {
  /** The size of the latest file, and how much of it is still to come. */
  let [size, left] = [0, 0]
  for await (const item of tarItemsOf(get, root, options)) {
    if (item.type === 'unreadable') {
      // The header has promised the size.
      if (left > 0) yield* zeros(left + paddingOf(size).length)
      left = 0
      yield headerOf({ type: 'Link' }, item.path, Buffer.from(item.why))
      continue
    }
    if (item.type === 'entry') {
      yield entryHeaderOf(item.node, item.path, now, options)
      if (item.node.type !== 'file') continue
      size = left = item.node.size
    }
    const { data } = item.type === 'entry' ? item.node : item
    if (data.length === 0) continue
    left -= data.length
    yield data
    if (left === 0) yield paddingOf(size)
  }
  yield new Uint8Array(2 * RECORD)
}

function entryHeaderOf(node: UnixFsNode, path: Buffer, now: Date, { skipsUnreadable }: TarOptions): Uint8Array {
  const { mode, mtime } = node.unixFs ?? {}
  const fields = (usual: number) => ({
    // UnixFS stores no owners, so setuid and setgid would grant the rights of the user who extracts the archive.
    mode: (mode ?? usual) & 0o1777,
    // ctl, which asks for the markers, finds all special bits in the device numbers, which extractors ignore for these types.
    ...(skipsUnreadable && { devmaj: 1, devmin: (mode ?? 0) & 0o7000 }),
    ...(mtime ? { mtime: new Date(Number(mtime.secs) * 1000) } : { mtime: now, ctime: now }),
  })
  if (node.type === 'file') return headerOf({ ...fields(0o644), type: 'File', size: node.size }, path)
  if (node.type === 'directory') return headerOf({ ...fields(0o755), type: 'Directory' }, path)
  return headerOf({ ...fields(0o777), type: 'SymbolicLink' }, path, Buffer.from(node.data))
}

function* zeros(length: number): Generator<Uint8Array> {
  for (let left = length; left > 0; left -= ZEROS_BYTES) yield new Uint8Array(Math.min(left, ZEROS_BYTES))
}

const paddingOf = (size: number): Uint8Array => new Uint8Array((RECORD - (size % RECORD)) % RECORD)

function recordOf(fields: HeaderData): Uint8Array {
  const record = Buffer.alloc(RECORD)
  new Header({ uid: 0, gid: 0, size: 0, mode: 0, ...fields }).encode(record)
  return record
}

/** A name that is long or not ASCII goes into a GNU long-name entry, which holds any bytes. PAX requires UTF-8. */
function headerOf(fields: HeaderData, path: Buffer, target: Buffer = Buffer.alloc(0)): Uint8Array {
  const parts: Uint8Array[] = []
  const shortened = (name: Buffer, type: 'NextFileHasLongPath' | 'NextFileHasLongLinkpath'): string => {
    const text = name.toString('latin1')
    const short = text.slice(0, 99).replace(/[^ -~]/g, '_')
    if (short === text) return text
    const size = name.length + 1
    parts.push(recordOf({ type, path: '././@LongLink', size }), name, new Uint8Array(1), paddingOf(size))
    // A trailing slash would turn a file into a directory.
    return short.replace(/\/$/, '_')
  }
  const linkpath = shortened(target, 'NextFileHasLongLinkpath')
  const record = recordOf({ ...fields, linkpath, path: shortened(path, 'NextFileHasLongPath') })
  return Buffer.concat([...parts, record])
}
