import { readFileSync } from 'node:fs'
import type { Site } from './site.ts'

/** Resource metrics that would reveal a slow leak. */
const RESOURCES = {
  'up, min': ['process_start_time_seconds', (since: number) => (Date.now() / 1000 - since) / 60],
  'memory, MB': ['process_resident_memory_bytes', (bytes: number) => bytes / 1e6],
  'heap, MB': ['nodejs_heap_size_used_bytes', (bytes: number) => bytes / 1e6],
  files: ['process_open_fds', (count: number) => count],
  handles: ['nodejs_active_resources_total', (count: number) => count],
  streams: ['ipfscluster_network_streams', (count: number) => count],
  'loop delay, ms': ['nodejs_eventloop_lag_p99_seconds', (seconds: number) => seconds * 1000],
  pins: ['ipfscluster_pins', (count: number) => count],
} as const

const line = (cells: readonly unknown[]) => `| ${cells.join(' | ')} |`

/** The table's two header lines. */
export const RESOURCES_HEADER = [line(['min', 'peer', ...Object.keys(RESOURCES)]), `|${' --- |'.repeat(10)}`].join('\n')

/** The CPU time of this process and of all peers and Kubos, including those that have exited. Needs Linux. */
export function cpuMs(sites: readonly Site[]): number {
  const pids = [process.pid, ...sites.flatMap(({ peer, kubo }) => [peer.pid, kubo?.pid])].filter(Boolean)
  // utime, stime, cutime and cstime, in hundredths of a second.
  const ticks = pids.flatMap((pid) =>
    readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /, '')
      .split(' ')
      .slice(11, 15),
  )
  return ticks.reduce((sum, each) => sum + 10 * Number(each), 0)
}

/** Returns one table row per peer. */
export async function resourceRows(sites: readonly Site[], minutes: number): Promise<string> {
  const lines = sites.map(async ({ name, metricsUrl }) => {
    const text = await (await fetch(metricsUrl)).text()
    const values = Object.values(RESOURCES).map(([metric, inUnit]) =>
      inUnit(Number(new RegExp(`^${metric} (.+)$`, 'm').exec(text)?.[1])).toFixed(0),
    )
    return line([minutes.toFixed(0), name, ...values])
  })
  return (await Promise.all(lines)).join('\n')
}
