/** Finds the files that can change without a change of their times (docs/internals/save.md#files-written-through-mmap). */

import { closeSync, constants, fdatasyncSync, openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { type Entry, nativePath } from '@cluster/importer/disk'

/** Linux writes a page back after 35 s by default, and after 10 minutes in its laptop mode. */
const WRITEBACK_MS = 15 * 60_000
/** A folder that has just been copied must not cost a flush for each file. The next run reads the others again. */
const FLUSHES_MS = 500
/** The kernel gives the first PID namespace this fixed number. */
const HOST_PIDS = 'pid:[4026531836]'

/**
 * Only the first write to a clean page of a mapping sets the times. Further writes leave them as they are, until the page
 * has been written back.
 */
export class MappedFiles {
  #mappings: Mappings | undefined
  #flushedMs = 0

  /**
   * Call this before the file is read. Returns a time up to which its times tell of every write, or undefined if it can
   * still be written unnoticed.
   */
  settledAt({ path, stats }: Entry, nowMs: number): number | undefined {
    if (nowMs - Number(stats.ctimeMs) > WRITEBACK_MS) return nowMs
    this.#mappings ??= readMappings(nowMs)
    const { inodes, isOfHost, readAt } = this.#mappings
    if (inodes.has(stats.ino)) return undefined
    const user = process.geteuid?.()
    const seesWriters = isOfHost && (user === 0 || user === Number(stats.uid))
    // A file that has changed since the list was read may have been mapped since.
    if (seesWriters) return readAt
    return this.#flushedMs <= FLUSHES_MS && this.#flush(path) ? nowMs : undefined
  }

  #flush(path: string): boolean {
    const start = performance.now()
    try {
      const file = openSync(nativePath(path), constants.O_RDONLY | constants.O_NONBLOCK)
      try {
        fdatasyncSync(file)
      } finally {
        closeSync(file)
      }
      return true
    } catch {
      // A read-only disk has nothing to flush, and the read reports a file that cannot be opened.
      return false
    } finally {
      this.#flushedMs += performance.now() - start
    }
  }
}

interface Mappings {
  /** Of the files with a shared mapping. The device is left out, since btrfs and overlayfs give `stat` another. */
  readonly inodes: ReadonlySet<bigint>
  /** False in a container, and without /proc. */
  readonly isOfHost: boolean
  readonly readAt: number
}

function readMappings(readAt: number): Mappings {
  const inodes = new Set<bigint>()
  for (const pid of ifVisible(() => readdirSync('/proc'))?.filter((name) => /^\d+$/.test(name)) ?? []) {
    const maps = ifVisible(() => readFileSync(`/proc/${pid}/maps`, 'latin1')) ?? ''
    for (const [, inode = 0] of maps.matchAll(/^\S+ ...s \S+ \S+ (\d+)/gm)) inodes.add(BigInt(inode))
  }
  return { inodes, isOfHost: ifVisible(() => readlinkSync('/proc/self/ns/pid')) === HOST_PIDS, readAt }
}

function ifVisible<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    // The process has ended or is another user's, or the system has no /proc.
    return undefined
  }
}
