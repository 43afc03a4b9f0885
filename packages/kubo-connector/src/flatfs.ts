import { readFile } from 'node:fs'
import { join } from 'node:path'
import { hasKnownHash, isDataOf } from '@cluster/connector-kit'
import { base32upper } from 'multiformats/bases/base32'
import type { CID } from 'multiformats/cid'

/** The path of a block in flatfs, Kubo's default datastore, with its default sharding. */
export function flatfsPath(cid: CID): string {
  const name = base32upper.baseEncode(cid.multihash.bytes)
  return `${name.slice(-3, -1)}/${name}.data`
}

/** Returns undefined unless the block's file can be read and matches the CID. */
export async function readFlatfs(folder: string, cid: CID): Promise<Uint8Array | undefined> {
  if (!hasKnownHash(cid)) return undefined
  const data = await new Promise<Buffer | undefined>((resolve) =>
    readFile(join(folder, flatfsPath(cid)), (err, data) => resolve(err === null ? data : undefined)),
  )
  return data !== undefined && isDataOf(cid, data) ? data : undefined
}
