import { fstatSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import type { AddOptions } from '@cluster/interface'
import { distinctSizeOf, type SizedFile } from './distinct-size.ts'
import { isLocal, isStdin, type SourceOptions } from './sources.ts'
import { nativePath, walk } from './walk.ts'

/** Minimum upload size for which a size hint is sent. Smaller uploads fit in the space that every peer keeps free. */
const HINT_FROM = 1_000_000
/**
 * Maximum number of files and directories to examine when estimating the size, so that the upload of a huge tree starts
 * promptly.
 */
const ENTRIES_MAX = 20_000
/** Files are examined synchronously, so the upload gets a turn after this many. */
const ENTRIES_PER_TURN = 500

/** Yields the size of each entry that is added for local paths, which is 0 for directories and links. */
function* sizesOf(paths: readonly string[], options: SourceOptions): Iterable<SizedFile> {
  for (const root of paths)
    for (const { path, stats } of walk(root, options))
      yield { path: nativePath(path), size: stats.isFile() ? Number(stats.size) : 0 }
}

/**
 * Returns lower bounds on the upload size in bytes. The cluster uses them to choose peers with enough space, and to refuse
 * early. URLs and streams are not counted. Returns none if the size is negligible, or if a file is unreadable, which the
 * upload will report later.
 */
export async function sizeHintsOf(
  paths: readonly string[],
  options: SourceOptions,
  { format, chunker }: Pick<AddOptions, 'format' | 'chunker'>,
): Promise<Pick<AddOptions, 'sizeHint' | 'distinctSize'>> {
  const files: SizedFile[] = []
  try {
    for (const file of sizesOf(paths.filter(isLocal), options)) if (files.push(file) >= ENTRIES_MAX) break
    const sizeHint = files.reduce((sum, { size }) => sum + size, 0)
    if (sizeHint < HINT_FROM) return {}
    return { sizeHint, distinctSize: format === 'car' ? undefined : distinctSizeOf(files, chunker) }
  } catch {
    return {}
  }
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
    for (const { size } of sizesOf(others, options)) {
      bytes += size
      if (++entries % ENTRIES_PER_TURN === 0) await setImmediate()
      signal?.throwIfAborted()
    }
    return bytes
  } catch {
    return undefined
  }
}
