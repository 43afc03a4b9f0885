import { posix } from 'node:path'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { type Owner, parseSideFile, SIDE_FILE_BYTES_MAX, type SideFile, sideFileName } from '../side-file.ts'
import type { Unsaved } from './unsaved.ts'

/** Bounds the requests for a directory that is full of such names. */
const RANKS_MAX = 16n

/** The owner that the side files of its parents give to an IPFS path. */
export async function ownerAbove(client: RestClient, path: string, unsaved: Unsaved): Promise<Owner | undefined> {
  const names = posix.normalize(path).split('/').filter(Boolean)
  try {
    for (let depth = names.length - 1; depth >= 2; depth--) {
      const side = await sideFileIn(client, `/${names.slice(0, depth).join('/')}`)
      const owner = side?.owners.get(names[depth] ?? '') ?? side?.owners.get('.')
      if (owner !== undefined) return owner
    }
  } catch (err) {
    // Without a code, the connection has failed, and the download can be resumed.
    if (!(err instanceof RestError && err.code !== undefined)) throw err
    unsaved.unreadable('', err.message, 'the owner')
  }
  return undefined
}

/** Asks for it by name, because a listing would read every entry of the directory. The last name in use is its own. */
async function sideFileIn(client: RestClient, directory: string): Promise<SideFile | undefined> {
  let side: SideFile | undefined
  for (let rank = 0n; rank < RANKS_MAX; rank++) {
    const chunks: Buffer[] = []
    let bytes = 0
    try {
      for await (const chunk of client.cat(`${directory}/${sideFileName(rank)}`)) {
        bytes += chunk.length
        if (bytes > SIDE_FILE_BYTES_MAX) break
        chunks.push(Buffer.from(chunk))
      }
    } catch (err) {
      if (err instanceof RestError && err.status === 404 && err.code !== 'CONTENT_NOT_FOUND') break
      // With this status, the entry is no file.
      if (!(err instanceof RestError && err.status === 400)) throw err
    }
    side = bytes > SIDE_FILE_BYTES_MAX ? undefined : parseSideFile(Buffer.concat(chunks).toString())
  }
  return side
}
