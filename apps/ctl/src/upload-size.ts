import { statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isUrl, type SourceOptions, sourcesOf } from './sources.ts'

/** Minimum upload size for which a size hint is sent. Smaller uploads fit in the space that every peer keeps free. */
const HINT_FROM = 1_000_000
/** Maximum number of entries to count, so that uploading a huge tree starts promptly. */
const ENTRIES_MAX = 20_000

/**
 * A lower bound on the upload size in bytes, which the cluster uses to choose peers with enough space. URLs are not
 * counted. Undefined if the size is negligible or a file is unreadable; the upload itself reports that error.
 */
export async function sizeHintOf(paths: readonly string[], options: SourceOptions): Promise<number | undefined> {
  let bytes = 0
  let entries = 0
  try {
    for (const path of paths.filter((each) => !isUrl(each))) {
      const parent = dirname(resolve(path))
      for await (const source of sourcesOf([path], options)) {
        if (++entries > ENTRIES_MAX) break
        if (source.type === 'file') bytes += statSync(join(parent, source.path)).size
      }
    }
  } catch {
    return undefined
  }
  return bytes < HINT_FROM ? undefined : bytes
}
