/** Reads back the content that a benchmark has added. */

import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { checkBytes } from '@cluster/testkit'

/** Requests the file at `CID` or `CID/PATH`. */
export type Reader = (path: string) => Promise<Response>

/** Reads offline, so that other nodes cannot make up for a missing block. */
export const fromKubo =
  ({ url }: { readonly url: string }): Reader =>
  (path) =>
    fetch(`${url}/cat?offline=true&arg=${path}`, { method: 'POST' })

export const fromPeer =
  ({ restUrl }: { readonly restUrl: string }): Reader =>
  (path) =>
    fetch(`${restUrl}/content/ipfs/${path}`)

/** The path of a file or folder, or the bytes of a file. */
export type Original = string | Blob | Iterable<Uint8Array>

/** Throws unless each file of the originals, which are listed by CID, reads back with the same bytes. */
export async function checkContent(read: Reader, originals: Iterable<readonly [string, Original]>): Promise<void> {
  const files: (readonly [string, Original])[] = []
  for (const [cid, original] of originals) {
    if (typeof original === 'string' && (await stat(original)).isDirectory())
      for (const file of await filesIn(original)) files.push([`${cid}/${relative(original, file)}`, file])
    else files.push([cid, original])
  }
  for (const [path, original] of files) {
    const response = await read(path)
    if (!response.ok) throw new Error(`cannot read back ${response.url}: ${response.status} ${await response.text()}`)
    await checkBytes(response.url, bytesOf(original), response.body ?? [])
  }
}

const filesIn = async (folder: string): Promise<string[]> =>
  (await readdir(folder, { recursive: true, withFileTypes: true })).flatMap((entry) =>
    entry.isFile() ? join(entry.parentPath, entry.name) : [],
  )

function bytesOf(original: Original): Iterable<Uint8Array> | AsyncIterable<Uint8Array> {
  if (typeof original === 'string') return createReadStream(original)
  return original instanceof Blob ? original.stream() : original
}
