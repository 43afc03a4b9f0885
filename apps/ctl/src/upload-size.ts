import { fstatSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { sizesOf } from '@cluster/importer/disk'
import { isLocal, isStdin, type SourceOptions } from './sources.ts'

/** Files are examined synchronously, so the upload gets a turn after this many. */
const ENTRIES_PER_TURN = 500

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
