import { fstatSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { isStdin, isStream, isUrl, nativePath, type SourceOptions, sourcesOf } from './sources.ts'

/** Minimum upload size for which a size hint is sent. Smaller uploads fit in the space that every peer keeps free. */
const HINT_FROM = 1_000_000
/**
 * Maximum number of files and directories to examine when estimating the size, so that the upload of a huge tree starts
 * promptly.
 */
const ENTRIES_MAX = 20_000
/** Files are examined synchronously, so the upload gets a turn after this many. */
const ENTRIES_PER_TURN = 500

const isLocal = (path: string): boolean => !isUrl(path) && !isStream(path)

/** Yields the size of each entry that is added for local paths, which is 0 for directories and links. */
async function* sizesOf(paths: readonly string[], options: SourceOptions): AsyncIterable<number> {
  for (const path of paths) {
    const parent = dirname(resolve(path))
    for await (const source of sourcesOf([path], options))
      yield source.type === 'file' ? statSync(nativePath(join(parent, source.path))).size : 0
  }
}

/**
 * Returns a lower bound on the upload size in bytes. The cluster uses it to choose peers with enough space. URLs and
 * streams are not counted. Returns undefined if the size is negligible, or if a file is unreadable, which the
 * upload will report later.
 */
export async function sizeHintOf(paths: readonly string[], options: SourceOptions): Promise<number | undefined> {
  let bytes = 0
  let entries = 0
  try {
    for await (const size of sizesOf(paths.filter(isLocal), options)) {
      if (++entries > ENTRIES_MAX) break
      bytes += size
    }
  } catch {
    return undefined
  }
  return bytes < HINT_FROM ? undefined : bytes
}

/**
 * Returns the whole size of an upload, and can run beside it. Returns undefined if there is a URL, a pipe or an
 * unreadable file, and once `signal` is aborted.
 */
export async function totalSizeOf(
  paths: readonly string[],
  options: SourceOptions,
  signal?: AbortSignal,
): Promise<number | undefined> {
  let entries = 0
  try {
    const stdin = paths.some(isStdin) ? fstatSync(0) : undefined
    const others = paths.filter((path) => !isStdin(path))
    if (stdin?.isFile() === false || !others.every(isLocal)) return undefined
    let bytes = stdin?.size ?? 0
    for await (const size of sizesOf(others, options)) {
      bytes += size
      if (++entries % ENTRIES_PER_TURN === 0) await setImmediate()
      signal?.throwIfAborted()
    }
    return bytes
  } catch {
    return undefined
  }
}
