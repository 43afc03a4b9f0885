import { statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isUrl, type SourceOptions, sourcesOf } from './sources.ts'

/** Smaller uploads fit into the reserve of any peer. */
const HINT_FROM = 1_000_000
/** Counting stops after so many entries, so that the upload of a huge tree starts at once. */
const ENTRIES_MAX = 20_000

/**
 * A lower bound for the bytes of an upload, by which the cluster chooses peers with room. URLs are not counted. Undefined
 * if it is too small to matter, or a file cannot be read: the upload itself reports that.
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
