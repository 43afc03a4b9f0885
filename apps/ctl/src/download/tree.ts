import type { ContentEntry, FolderOptions } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'

/** Yields the entry at a path, and then all below it that differ from `base`, in one request. */
export async function* treeAt(
  client: RestClient,
  path: string,
  options: Pick<FolderOptions, 'base' | 'skipsUnreadable'> = {},
): AsyncGenerator<ContentEntry> {
  yield* client.folder(path, { includesSelf: true, isRecursive: true, ...options })
}
