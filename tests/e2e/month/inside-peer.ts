/**
 * Preloaded into the programs of a peer. On SIGUSR2, time passes until the clock is as far ahead as the file MONTH_CLOCK
 * says. Unlike in `wall-clock.ts`, the monotonic clock and the long timers follow, because a peer distrusts a jump of the
 * wall clock alone. On SIGURG, the process reports its memory. It acknowledges both signals on stderr.
 */
import { readFileSync } from 'node:fs'
import { getHeapCodeStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Shorter timers keep to real time. They are the timeouts of raft and of calls, whose answers are on their way. */
const LONG_MS = 10_000
/** A peer takes a step for a pause, and accepts no token until a task that repeats at this interval has run four times. */
const TICK_MS = 1_000
const TICKS_PER_STEP = 5
/** The other peers get this long to move their clocks, before a timer sends them something with the new time. */
const OTHERS_MS = 200

const readAhead = () => Number(readFileSync(process.env.MONTH_CLOCK ?? '', 'utf8'))
const real = { now: Date.now, monotonic: performance.now.bind(performance), setTimeout, clearTimeout }
const aheadAtStartMs = readAhead()
let aheadMs = aheadAtStartMs
Date.now = () => real.now() + aheadMs
performance.now = () => real.monotonic() + aheadMs - aheadAtStartMs

const longTimers = new Map<unknown, { readonly dueAt: number; readonly fire: () => void }>()

/** The timers that their predecessors have set, which no timeout is. */
const ticks = new Map<unknown, () => void>()
let isInTick = false

function setTick(run: () => void): NodeJS.Timeout {
  const fire = () => {
    clear(timer)
    isInTick = true
    try {
      run()
    } finally {
      isInTick = false
    }
  }
  const timer = real.setTimeout(fire, TICK_MS)
  if (isInTick) ticks.set(timer, fire)
  return timer
}

function clear(timer: Parameters<typeof clearTimeout>[0]): void {
  ticks.delete(timer)
  longTimers.delete(timer)
  real.clearTimeout(timer)
}

function set(run: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]): NodeJS.Timeout {
  if (delayMs === TICK_MS) return setTick(() => run(...args))
  if (!(delayMs >= LONG_MS)) return real.setTimeout(run, delayMs, ...args)
  const fire = () => {
    clear(timer)
    run(...args)
  }
  const timer = real.setTimeout(fire, delayMs)
  longTimers.set(timer, { dueAt: performance.now() + delayMs, fire })
  return timer
}

// `promisify` finds its variant of `setTimeout` in a property.
Object.defineProperties(set, Object.getOwnPropertyDescriptors(real.setTimeout))
Object.assign(globalThis, { setTimeout: set, clearTimeout: clear })

process.on('SIGUSR2', () => {
  aheadMs = readAhead()
  real.setTimeout(() => {
    const now = performance.now()
    for (const [timer, { dueAt, fire }] of [...longTimers].sort(([, a], [, b]) => a.dueAt - b.dueAt))
      if (dueAt <= now && longTimers.has(timer)) fire()
    for (let n = 0; n < TICKS_PER_STEP; n++) for (const [timer, fire] of [...ticks]) if (ticks.has(timer)) fire()
    process.stderr.write(`month: ${aheadMs}\n`)
  }, OTHERS_MS)
})

process.on('SIGURG', () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  // The second collection waits until the first has freed its buffers.
  collect()
  collect()
  const { heapUsed, external, rss } = process.memoryUsage()
  const code = getHeapCodeStatistics()
  const liveBytes = heapUsed + external - code.code_and_metadata_size - code.bytecode_and_metadata_size
  process.stderr.write(`month: ${JSON.stringify({ liveBytes, residentBytes: rss })}\n`)
})
