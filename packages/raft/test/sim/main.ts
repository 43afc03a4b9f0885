import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { addTallies, replayCommand, runSeeds, type Tally } from './run-seeds.ts'
import { faults, progressCounters } from './tally.ts'
import { World } from './world.ts'

const usage = `Simulates Raft groups under random faults, one simulation per seed.
  --seeds N     number of simulations (2000)
  --from S      first seed (1; with --minutes: based on the current time)
  --steps M     events in the safety phase of each simulation (5000)
  --minutes N   run for N minutes instead of a fixed number of seeds
  --workers N   threads (one per CPU)
  --trace       print every event of one simulation`

const batchSeeds = 25

interface Plan {
  readonly from: number
  readonly seeds: number
  readonly steps: number
  readonly until: number
  readonly workers: number
}

/** Distributes batches of seeds to worker threads until the plan is complete. */
async function simulate(plan: Plan): Promise<Tally> {
  let next = plan.from
  let all = runSeeds([], plan.steps)
  const takeBatch = () => {
    const count = Math.min(batchSeeds, plan.from + plan.seeds - next)
    if (count <= 0 || Date.now() >= plan.until) return undefined
    next += count
    return { from: next - count, count, steps: plan.steps }
  }
  const runWorker = () =>
    new Promise<void>((resolve, reject) => {
      const worker = new Worker(new URL('./worker.ts', import.meta.url))
      const go = () => {
        const batch = takeBatch()
        if (batch === undefined) worker.terminate().then(() => resolve(), reject)
        else worker.postMessage(batch)
      }
      worker.on('error', reject)
      worker.on('message', (tally: Tally) => {
        for (const { seed, text } of tally.failures) {
          console.error(`seed ${seed} failed: ${text}\n  replay: ${replayCommand(seed, plan.steps)}`)
        }
        all = addTallies(all, tally)
        go()
      })
      go()
    })
  await Promise.all(Array.from({ length: plan.workers }, runWorker))
  return all
}

function trace(seed: number, steps: number): void {
  const world = new World({ seed, steps, onLine: (line) => console.log(line) })
  console.log(JSON.stringify(world.swarm))
  console.log(JSON.stringify(world.run()))
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string' },
      from: { type: 'string' },
      steps: { type: 'string', default: '5000' },
      minutes: { type: 'string' },
      workers: { type: 'string' },
      trace: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return
  }
  const number = (text: string | undefined, otherwise: number) => {
    const value = text === undefined ? otherwise : Number(text)
    if (!Number.isFinite(value) || value < 0) throw new RangeError(`not a number: ${text}\n${usage}`)
    return value
  }
  const minutes = values.minutes === undefined ? undefined : number(values.minutes, 0)
  const steps = number(values.steps, 5000)
  const from = number(values.from, minutes === undefined ? 1 : Date.now() % 2 ** 31)
  if (values.trace) {
    trace(from, steps)
    return
  }
  const started = performance.now()
  const { seeds, failures, totals, worlds } = await simulate({
    from,
    steps,
    seeds: number(values.seeds, minutes === undefined ? 2000 : Number.MAX_SAFE_INTEGER - from),
    until: minutes === undefined ? Number.POSITIVE_INFINITY : Date.now() + minutes * 60_000,
    workers: number(values.workers, availableParallelism()),
  })
  const seconds = (performance.now() - started) / 1000
  console.log(
    `${seeds} seeds from ${from}, ${totals.steps} steps in ${seconds.toFixed(1)} s (${Math.round(totals.steps / seconds)} steps/s), ${failures.length} failed`,
  )
  for (const counter of progressCounters) console.log(`${counter.padEnd(16)}${totals[counter]}`)
  for (const fault of faults) console.log(`${fault.padEnd(16)}${totals[fault]} in ${worlds[fault]} worlds`)
  if (failures.length > 0) process.exitCode = 1
}

await main()
