import { statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isStream, isUrl, nativePath, type SourceOptions, sourcesOf } from './sources.ts'

/** Minimum upload size for which a size hint is sent. Smaller uploads fit in the space that every peer keeps free. */
const HINT_FROM = 1_000_000
/**
 * Maximum number of files and directories to examine when estimating the size, so that the upload of a huge tree starts
 * promptly.
 */
const ENTRIES_MAX = 20_000

/**
 * Returns a lower bound on the upload size in bytes. The cluster uses it to choose peers with enough space. URLs and
 * streams are not counted. Returns undefined if the size is negligible, or if a file is unreadable, which the
 * upload will report later.
 */
export async function sizeHintOf(paths: readonly string[], options: SourceOptions): Promise<number | undefined> {
  let bytes = 0
  let entries = 0
  try {
    for (const path of paths.filter((each) => !isUrl(each) && !isStream(each))) {
      const parent = dirname(resolve(path))
      for await (const source of sourcesOf([path], options)) {
        if (++entries > ENTRIES_MAX) break
        if (source.type === 'file') bytes += statSync(nativePath(join(parent, source.path))).size
      }
    }
  } catch {
    return undefined
  }
  return bytes < HINT_FROM ? undefined : bytes
}
