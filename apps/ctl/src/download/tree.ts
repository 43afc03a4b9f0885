import type { ContentEntry, FolderOptions } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'

/** Releases up to 1.2.0 refuse or ignore the options of a listing. `isUnknownRoute` holds for this error. */
const unsupported = (): RestError => new RestError(404, 'not found')

/** Whether a plain listing has the members that came with those options. */
async function listsTrees(client: RestClient, path: string): Promise<boolean> {
  for await (const { dagSize } of client.folder(path)) return dagSize !== undefined
  return false
}

/** Lists one directory, and marks what cannot be read if the peer can. */
export async function* entriesAt(client: RestClient, path: string): AsyncGenerator<ContentEntry> {
  let isEmpty = true
  try {
    for await (const entry of client.folder(path, { skipsUnreadable: true })) {
      isEmpty = false
      yield entry
    }
  } catch (err) {
    if (!(isEmpty && err instanceof RestError && err.status === 400)) throw err
    yield* client.folder(path)
  }
}

/** Yields the entry at a path, and then all below it that differ from `base`, in one request. */
export async function* treeAt(
  client: RestClient,
  path: string,
  options: Pick<FolderOptions, 'base' | 'skipsUnreadable'> = {},
): AsyncGenerator<ContentEntry> {
  let isEmpty = true
  try {
    for await (const entry of client.folder(path, { includesSelf: true, isRecursive: true, ...options })) {
      if (entry.dagSize === undefined) throw unsupported()
      isEmpty = false
      yield entry
    }
  } catch (err) {
    const isRefused = isEmpty && err instanceof RestError && err.status === 400
    if (!isRefused || (await listsTrees(client, path))) throw err
  }
  if (isEmpty) throw unsupported()
}
