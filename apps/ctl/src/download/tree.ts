import type { ContentEntry, FolderOptions } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'

/** Yields the entry at a path, and then all below it that differ from `base`, in one request. */
export async function* treeAt(
  client: RestClient,
  path: string,
  options: Pick<FolderOptions, 'base' | 'skipsUnreadable'> = {},
): AsyncGenerator<ContentEntry> {
  let isTree = false
  for await (const entry of client.folder(path, { includesSelf: true, isRecursive: true, ...options })) {
    isTree = entry.dagSize !== undefined
    if (!isTree) break
    yield entry
  }
  // A server that ignores the options, as releases before 1.3.0 do, must not pass for one that has found no changes.
  if (!isTree) throw new RestError(404, 'not found')
}
