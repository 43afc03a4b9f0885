import { Header, type HeaderData } from 'tar'
import { directoryBlocks, fileBlocks, type GetBlock, nodeOf, type UnixFsNode, withBlocks } from './unixfs.ts'

const RECORD = 512
const SLASH = Buffer.from('/')

/** Streams a UnixFS DAG as a tar archive. Entries without a modification time get `now`. */
export async function* tarOf(get: GetBlock, root: UnixFsNode, now: Date): AsyncGenerator<Uint8Array> {
  yield* entriesOf(get, root, Buffer.from(root.cid.toString()), now)
  yield new Uint8Array(2 * RECORD)
}

async function* entriesOf(get: GetBlock, node: UnixFsNode, path: Buffer, now: Date): AsyncGenerator<Uint8Array> {
  const { mode, mtime } = node.unixFs ?? {}
  const fields = (usual: number) => ({
    mode: (mode ?? usual) & 0o777,
    mtime: mtime ? new Date(Number(mtime.secs) * 1000) : now,
  })
  if (node.type === 'other') throw new Error(`${node.cid} is not UnixFS: download it as a CAR`)
  if (node.type === 'symlink') {
    if (node.data.includes(0)) throw new Error(`the target of the symlink ${node.cid} contains a NUL byte`)
    yield headerOf({ ...fields(0o777), type: 'SymbolicLink' }, path, Buffer.from(node.data))
  } else if (node.type === 'file') {
    yield headerOf({ ...fields(0o644), type: 'File', size: node.size }, path)
    for await (const { data } of fileBlocks(get, node)) yield data
    yield paddingOf(node.size)
  } else {
    yield headerOf({ ...fields(0o755), type: 'Directory' }, path)
    const names = new Set<string>()
    for await (const { entries } of directoryBlocks(get, node)) {
      for await (const { name, ...block } of withBlocks(get, entries)) {
        checkName(node, name, names)
        yield* entriesOf(get, nodeOf(block), Buffer.concat([path, SLASH, name]), now)
      }
    }
  }
}

/** Rejects a name that would make an extractor leave the directory, or replace an earlier entry. */
function checkName({ cid }: UnixFsNode, name: Buffer, earlier: Set<string>): void {
  const key = name.toString('latin1')
  const isUnsafe = ['', '.', '..'].includes(key) || key.includes('/') || key.includes('\0')
  if (isUnsafe || earlier.has(key)) {
    const fault = isUnsafe ? 'an entry with the unsafe name' : 'two entries named'
    throw new Error(`${cid} has ${fault} ${JSON.stringify(name.toString())}: download it as a CAR`)
  }
  earlier.add(key)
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
