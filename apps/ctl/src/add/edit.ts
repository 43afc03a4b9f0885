/** Changes one path of a stored folder. Like a backup, it uploads new directories that link to the unchanged entries. */

import type { AddSource, CidText, ContentEntry, DagLink, FileMetadata } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import { quoted } from '../pin-names.ts'

/** The name of the folder in the upload, which no CID depends on. */
const TOP = 'folder'
/** After a removal, a HAMT with fewer entries may fit into one block, which takes them all to find out. */
const SURELY_HAMT = 12_000

type Client = Pick<RestClient, 'folder' | 'download'>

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

/** Reads the directories along `path`. Throws ClientError. */
export async function openFolder(
  client: Client,
  root: CidText,
  path: readonly string[],
  { isRemoval }: { readonly isRemoval: boolean },
): Promise<OpenedFolder> {
  const kept: AddSource[] = []
  let directory: CidText | undefined = root
  let existing: ContentEntry | undefined
  for (const [depth, wanted] of path.entries()) {
    if (existing?.isFolder === false)
      throw new ClientError('', `${quoted(path.slice(0, depth).join('/'))} is not a directory`)
    if (directory === undefined) break
    const at = [TOP, ...path.slice(0, depth)].join('/')
    const mayShrink = isRemoval && depth === path.length - 1
    const opened: OpenedDirectory =
      (await openHamt(client, { directory, at, wanted }, mayShrink)) ?? (await list(client, { directory, at, wanted }))
    const { self } = opened
    if (self?.dagSize !== undefined && !self.isFolder)
      throw new ClientError('', 'that name stands for a file, not a folder')
    if (self?.name !== '.') throw new ClientError('', 'this peer cannot edit folders. Fix: upgrade it, or use another')
    kept.push({ type: 'directory', path: at, mode: self.mode, mtime: self.mtime })
    existing = opened.existing
    for (const source of opened.others()) kept.push(source)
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

/** A stored directory, its path in the upload, and the name in it that leads to the change. */
interface Step {
  readonly directory: CidText
  readonly at: string
  readonly wanted: string
}

interface OpenedDirectory {
  readonly self: ContentEntry | undefined
  readonly existing: ContentEntry | undefined
  /** Links to all that the edit leaves alone. */
  others(): Iterable<AddSource>
}

async function list(client: Client, { directory, at, wanted }: Step): Promise<OpenedDirectory> {
  const [self, ...entries] = await Array.fromAsync(client.folder(`/ipfs/${directory}`, { includesSelf: true }))
  const existing = entries.find(({ name, exactName = name }) => exactName === wanted)
  function* others() {
    for (const entry of entries) {
      const { name, exactName = name, cid, dagSize = 0n } = entry
      if (entry !== existing) yield linkTo(exactName, { cid, size: Number(dagSize) }, at)
    }
  }
  return { self, existing, others }
}

/** Reads only the shards on the way to the name. Undefined for a directory that has to be listed. */
async function openHamt(
  client: Client,
  { directory, at, wanted }: Step,
  mayShrink: boolean,
): Promise<OpenedDirectory | undefined> {
  const { hamtPathTo } = await import('./hamt-path.ts')
  const get = async (cid: CidText) =>
    Buffer.concat(await Array.fromAsync(client.download(`/ipfs/${cid}`, { format: 'raw' })))
  const hamt = await hamtPathTo(get, directory, wanted)
  if (hamt === undefined || (mayShrink && hamt.estimate < SURELY_HAMT)) return undefined
  const { entries, shards } = hamt
  const link = entries.get(wanted)
  const existing = link && (await describe(client, link.cid))
  function* others(): Iterable<AddSource> {
    for (const [name, dag] of entries) if (name !== wanted) yield linkTo(name, dag, at)
    for (const { buckets, dag } of shards) yield { type: 'file', path: at, content: ABSENT, stored: dag, buckets }
  }
  return { self: await describe(client, directory), existing: existing && { ...existing, name: wanted }, others }
}

async function describe(client: Client, cid: CidText): Promise<ContentEntry | undefined> {
  for await (const self of client.folder(`/ipfs/${cid}`, { includesSelf: true })) return self
  return undefined
}

function linkTo(name: string, stored: DagLink, directory: string): AddSource {
  if (!isEntryName(name))
    throw new ClientError('', `the folder has an entry named ${quoted(name)}, which an edit would not preserve`)
  return { type: 'file', path: `${directory}/${name}`, content: ABSENT, stored }
}
