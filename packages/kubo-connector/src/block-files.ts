// Reads blocks from the files of flatfs, Kubo's default datastore, because Kubo's API sends them in pieces of 4 KiB.
import { closeSync, fstatSync, open, read } from 'node:fs'
import { promisify } from 'node:util'
import { hasKnownHash, isDataOf } from '@cluster/connector-kit'
import { Semaphore } from '@cluster/runtime'
import { allocateBuffer } from '@cluster/runtime/buffers'
import { base32upper } from 'multiformats/bases/base32'
import type { CID } from 'multiformats/cid'

const FILE_BYTES_MAX = 8 << 20
/** The peer's own writes need the same thread pool. */
const reads = new Semaphore(16)
/** A `FileHandle` would take two more turns of the thread pool for each block. */
const [openAsync, readAsync] = [promisify(open), promisify(read)]

/** The path of a block's file, within the directory of flatfs. */
export function fileOf(cid: CID): string {
  const name = base32upper.baseEncode(cid.multihash.bytes)
  return `${name.slice(-3, -1)}/${name}.data`
}

/** Reads the first blocks, as far as their files match their hashes and fit into `bytesMax`. The first always fits. */
export async function readBlockFiles(folder: string, cids: readonly CID[], bytesMax: number): Promise<Uint8Array[]> {
  const run: Uint8Array[] = []
  let room = bytesMax
  for (const cid of cids) {
    const limit = run.length === 0 ? FILE_BYTES_MAX : Math.min(room, FILE_BYTES_MAX)
    const data = await reads.run(() => readFile(`${folder}/${fileOf(cid)}`, limit)).catch(() => undefined)
    if (data === undefined || !hasKnownHash(cid) || !isDataOf(cid, data)) break
    run.push(data)
    room -= data.length
  }
  return run
}

async function readFile(path: string, bytesMax: number): Promise<Uint8Array | undefined> {
  const fd = await openAsync(path, 'r')
  try {
    const { size } = fstatSync(fd)
    if (size > bytesMax) return undefined
    const data = allocateBuffer(size)
    return (await readAsync(fd, data, 0, size, 0)).bytesRead === size ? data : undefined
  } finally {
    closeSync(fd)
  }
}
