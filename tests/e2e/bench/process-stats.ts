import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** An OS process. `pid` is undefined while it is not running. */
export interface Measured {
  readonly pid: number | undefined
}

const statOf = (pid: number | undefined): string[] =>
  readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []

/** Total CPU milliseconds used by all of a peer's threads. Linux only. */
export function cpuMs({ pid }: Measured): number {
  const fields = statOf(pid)
  return (Number(fields[11]) + Number(fields[12])) * 10
}

/** Total CPU milliseconds used by the commands that this process has run to their end. Linux only. */
export function cpuMsOfEndedChildren(): number {
  const fields = statOf(process.pid)
  return (Number(fields[13]) + Number(fields[14])) * 10
}

/** The bytes that a process has read from files and sockets, including the page cache. Linux only. */
export const bytesRead = ({ pid }: Measured): number =>
  Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])

/** The full garbage collections that `count-gc.cjs` has recorded in `folder`. */
export const fullCollections = (folder: string, { pid }: Measured): number =>
  statSync(join(folder, `${pid}.gc`), { throwIfNoEntry: false })?.size ?? 0

/**
 * A peer's memory in megabytes. `own` excludes mapped files, which the OS can reclaim; `peak` is the high-water mark.
 * Linux only.
 */
export function memoryMb({ pid }: Measured): { all: number; own: number; peak: number } {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const of = (key: string) => Math.round(Number(new RegExp(`${key}:\\s+(\\d+)`).exec(status)?.[1]) / 1_000)
  return { all: of('VmRSS'), own: of('RssAnon'), peak: of('VmHWM') }
}

export const seconds = (ms: number): string => `${(ms / 1_000).toFixed(2)} s`

export async function timed<T>(run: () => Promise<T>): Promise<{ ms: number; value: T }> {
  const from = performance.now()
  const value = await run()
  return { ms: performance.now() - from, value }
}
