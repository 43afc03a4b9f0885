/** Changes one path of a stored folder. Like a backup, it uploads new directories that link to the unchanged entries. */

import type { AddSource, CidText, ContentEntry, FileMetadata } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import { quoted } from '../pin-names.ts'

/** The name of the folder in the upload, which no CID depends on. */
const TOP = 'folder'

export interface OpenedFolder {
  /** The mode and the time of the folder itself. */
  readonly metadata: FileMetadata
  /** What is at the path now. */
  readonly existing: ContentEntry | undefined
  /** The sources of the folder, with `replacement` at the path. Without one, the entry is removed. */
  sources(replacement?: AsyncIterable<AddSource>): AsyncIterable<AddSource>
}

export const isEntryName = (name: string): boolean => !['', '.', '..'].includes(name) && !name.includes('/')

const ABSENT: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]() {
    throw new ClientError(
      '',
      'an edit needs an incremental upload. Fix: let the reverse proxy pass /add/blocks and /blocks/missing',
    )
  },
}

/** Lists the directories along `path`. Throws ClientError. */
export async function openFolder(
  client: Pick<RestClient, 'folder'>,
  root: CidText,
  path: readonly string[],
): Promise<OpenedFolder> {
  const kept: AddSource[] = []
  let directory: CidText | undefined = root
  let existing: ContentEntry | undefined
  for (const [depth, wanted] of path.entries()) {
    if (existing?.isFolder === false)
      throw new ClientError('', `${quoted(path.slice(0, depth).join('/'))} is not a directory`)
    if (directory === undefined) break
    const at = [TOP, ...path.slice(0, depth)].join('/')
    const [self, ...entries]: ContentEntry[] = await Array.fromAsync(
      client.folder(`/ipfs/${directory}`, { includesSelf: true }),
    )
    if (self?.dagSize !== undefined && !self.isFolder)
      throw new ClientError('', 'that name stands for a file, not a folder')
    if (self?.name !== '.') throw new ClientError('', 'this peer cannot edit folders. Fix: upgrade it, or use another')
    kept.push({ type: 'directory', path: at, mode: self.mode, mtime: self.mtime })
    existing = entries.find(({ name, exactName = name }) => exactName === wanted)
    for (const entry of entries) if (entry !== existing) kept.push(linkTo(entry, at))
    directory = existing?.cid
  }
  return {
    metadata: { mode: kept[0]?.mode, mtime: kept[0]?.mtime },
    existing,
    async *sources(replacement) {
      yield* kept
      for await (const source of replacement ?? [])
        yield { ...source, path: [TOP, ...path, ...source.path.split('/').slice(1)].join('/') }
    },
  }
}

function linkTo({ name, exactName = name, cid, dagSize = 0n }: ContentEntry, directory: string): AddSource {
  if (!isEntryName(exactName))
    throw new ClientError('', `the folder has an entry named ${quoted(name)}, which an edit would not preserve`)
  return { type: 'file', path: `${directory}/${exactName}`, content: ABSENT, stored: { cid, size: Number(dagSize) } }
}
