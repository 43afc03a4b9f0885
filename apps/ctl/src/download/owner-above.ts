import { posix } from 'node:path'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import {
  mayBeSideFile,
  type Owner,
  parseSideFile,
  SIDE_FILE_BYTES_MAX,
  type SideFile,
  sideFileName,
} from '../side-file.ts'
import type { Unsaved } from './unsaved.ts'

/** Bounds the requests for a directory that is full of such names. */
const RANKS_MAX = 16n

class UnusableSideFile extends Error {}

/**
 * The owner that the side files of its parents give to an IPFS path. Unless `isExact`, a user who has put files with
 * their names into a saved directory can hide its side file.
 */
export async function ownerAbove(
  client: RestClient,
  path: string,
  unsaved: Unsaved,
  { isExact = false } = {},
): Promise<Owner | undefined> {
  const names = posix.normalize(path).split('/').filter(Boolean)
  try {
    for (let depth = names.length - 1; depth >= 2; depth--) {
      const side = await (isExact ? listedSideFile : sideFileIn)(client, `/${names.slice(0, depth).join('/')}`)
      const owner = side?.owners.get(names[depth] ?? '') ?? side?.owners.get('.')
      if (owner !== undefined) return owner
    }
  } catch (err) {
    // Without a code, the connection has failed, and the download can be resumed.
    if (!(err instanceof UnusableSideFile || (err instanceof RestError && err.code !== undefined))) throw err
    unsaved.unreadable('', err.message, 'the owner')
  }
  return undefined
}

/** Asks for it by name, because a listing would read every entry of the directory. The last name in use is its own. */
async function sideFileIn(client: RestClient, directory: string): Promise<SideFile | undefined> {
  let side: SideFile | undefined
  for (let rank = 0n; rank < RANKS_MAX; rank++) {
    try {
      side = await readSideFile(client, `${directory}/${sideFileName(rank)}`)
    } catch (err) {
      if (err instanceof RestError && err.status === 404 && err.code !== 'CONTENT_NOT_FOUND') break
      // With this status, the entry is no file.
      if (!(err instanceof RestError && err.status === 400)) throw err
      side = undefined
    }
  }
  return side
}

async function listedSideFile(client: RestClient, directory: string): Promise<SideFile | undefined> {
  for await (const { name, mode, mtime } of client.folder(directory, { search: sideFileName(0n) })) {
    if (!mayBeSideFile(name, mode, mtime !== undefined)) continue
    const side = await readSideFile(client, `${directory}/${name}`)
    if (side === undefined) throw new UnusableSideFile(`${directory}/${name} is malformed or too large`)
    return side
  }
  return undefined
}

async function readSideFile(client: RestClient, path: string): Promise<SideFile | undefined> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of client.cat(path)) {
    bytes += chunk.length
    if (bytes > SIDE_FILE_BYTES_MAX) return undefined
    chunks.push(Buffer.from(chunk))
  }
  return parseSideFile(Buffer.concat(chunks).toString())
}
