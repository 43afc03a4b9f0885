import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { pathToFileURL } from 'node:url'
import { eventually } from '@cluster/testkit'
import type { Peer } from '../src/peer.ts'

/** Environment that enables event-loop monitoring in a peer. */
export const watched = { NODE_OPTIONS: `--import=${pathToFileURL(join(import.meta.dirname, 'loop-watch.ts'))}` }

interface Delays {
  readonly p99: number
  readonly max: number
  /** The longest event-loop iteration, in CPU time. */
  readonly cpu: number
  /** The longest iteration in wall-clock time, excluding time spent waiting for a core. */
  readonly stall: number
  /** The number of page faults in the process during the iteration that `stall` measures. */
  readonly faults: number
}

const own = monitorEventLoopDelay({ resolution: 1 })
own.enable()

const text = ({ p99, max }: Pick<Delays, 'p99' | 'max'>) => `p99 ${p99.toFixed(0)} ms, max ${max.toFixed(0)} ms`

/**
 * Summarizes the event-loop stalls of the monitored peers since the last call. Also reports the stalls of the benchmark
 * process itself. That process is mostly idle, so its stalls show the machine's scheduling noise.
 */
export async function loopDelays(peers: readonly Peer[]): Promise<string> {
  const all = await Promise.all(peers.map(delaysOf))
  const worst = (key: keyof Delays) => Math.max(...all.map((each) => each[key]))
  const here = { p99: own.percentile(99) / 1e6, max: own.max / 1e6 }
  own.reset()
  const faults = all.find(({ stall }) => stall === worst('stall'))?.faults
  const clock = text({ p99: worst('p99'), max: worst('max') })
  const [cpu, stall] = [worst('cpu'), worst('stall')].map((ms) => ms.toFixed(0))
  return `longest event-loop stall ${cpu} ms of CPU time, ${stall} ms excluding waits for a core (${faults} page faults); wall clock ${clock}; benchmark process: ${text(here)}`
}

async function delaysOf(peer: Peer): Promise<Delays> {
  const file = join(peer.setup.folder, 'loop-delays.json')
  await rm(file, { force: true })
  peer.signal('SIGUSR2')
  let delays: Delays | undefined
  await eventually(async () => {
    delays = await readFile(file, 'utf8').then(JSON.parse, () => undefined)
    return delays !== undefined
  })
  return delays ?? { p99: Number.NaN, max: Number.NaN, cpu: Number.NaN, stall: Number.NaN, faults: Number.NaN }
}
