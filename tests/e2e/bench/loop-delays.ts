import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { pathToFileURL } from 'node:url'
import { eventually } from '@cluster/testkit'
import type { Peer } from '../src/peer.ts'

/** Environment of a peer whose event loop is watched. */
export const watched = { NODE_OPTIONS: `--import=${pathToFileURL(join(import.meta.dirname, 'loop-watch.ts'))}` }

interface Delays {
  readonly p99: number
  readonly max: number
  /** The longest turn in processor time. */
  readonly processor: number
  /** The longest turn by the clock, without the time in which it waited for a core. */
  readonly held: number
  /** The page faults of the process in that turn. */
  readonly faults: number
}

const own = monitorEventLoopDelay({ resolution: 1 })
own.enable()

const text = ({ p99, max }: Pick<Delays, 'p99' | 'max'>) =>
  `${p99.toFixed(0)} ms in 1 of 100 cases, ${max.toFixed(0)} ms at most`

/**
 * How long the event loops of watched peers were held since the last call, and that of this process, which is idle but for
 * asking: that is what the machine does to whoever wants to run.
 */
export async function loopDelays(peers: readonly Peer[]): Promise<string> {
  const all = await Promise.all(peers.map(delaysOf))
  const worst = (key: keyof Delays) => Math.max(...all.map((each) => each[key]))
  const here = { p99: own.percentile(99) / 1e6, max: own.max / 1e6 }
  own.reset()
  const faults = all.find(({ held }) => held === worst('held'))?.faults
  const clock = text({ p99: worst('p99'), max: worst('max') })
  const [processor, held] = [worst('processor'), worst('held')].map((ms) => ms.toFixed(0))
  return `event loop held for ${processor} ms of processor time at most, ${held} ms without waits for a core (${faults} page faults); by the clock ${clock}; that of the bench: ${text(here)}`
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
  return delays ?? { p99: Number.NaN, max: Number.NaN, processor: Number.NaN, held: Number.NaN, faults: Number.NaN }
}
