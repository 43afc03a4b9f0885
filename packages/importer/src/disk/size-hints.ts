import type { AddOptions } from '@cluster/interface'
import { distinctSizeOf, type SizedFile } from './distinct-size.ts'
import { nativePath, type WalkOptions, walk } from './walk.ts'

/** Minimum upload size for which a size hint is sent. Smaller uploads fit in the space that every peer keeps free. */
const HINT_FROM = 1_000_000
/**
 * Maximum number of files and directories to examine when estimating the size, so that the upload of a huge tree starts
 * promptly.
 */
const ENTRIES_MAX = 20_000

/** Yields the size of each entry that is added for local paths, which is 0 for directories and links. */
export function* sizesOf(paths: readonly string[], options: WalkOptions): Iterable<SizedFile> {
  for (const root of paths)
    for (const { path, stats } of walk(root, options))
      yield { path: nativePath(path), size: stats.isFile() ? Number(stats.size) : 0 }
}

/**
 * Returns lower bounds on the upload size in bytes. The cluster uses them to choose peers with enough space, and to refuse
 * early. Returns none if the size is negligible, or if a file is unreadable, which the
 * upload will report later.
 */
export function sizeHintsFor(
  sized: Iterable<SizedFile>,
  { format, chunker }: Pick<AddOptions, 'format' | 'chunker'>,
): Pick<AddOptions, 'sizeHint' | 'distinctSize'> {
  const files: SizedFile[] = []
  try {
    for (const file of sized) if (files.push(file) >= ENTRIES_MAX) break
    const sizeHint = files.reduce((sum, { size }) => sum + size, 0)
    if (sizeHint < HINT_FROM) return {}
    return { sizeHint, distinctSize: format === 'car' ? undefined : distinctSizeOf(files, chunker) }
  } catch {
    return {}
  }
}

/** The size hints for adding local paths. */
export const sizeHintsOf = async (
  paths: readonly string[],
  options: WalkOptions,
  add: Pick<AddOptions, 'format' | 'chunker'>,
): Promise<Pick<AddOptions, 'sizeHint' | 'distinctSize'>> => sizeHintsFor(sizesOf(paths, options), add)
