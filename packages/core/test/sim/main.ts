import './scheduler.ts'
import { parseArgs } from 'node:util'
import { COUNTERS, type Counts } from './counters.ts'
import { MUTANTS, plant } from './mutants.ts'
import { hasAccounts, hasClients, hasUploads, usesCrdt } from './seeds.ts'

const usage = `Simulates whole clusters with an operator and faults, each generated from a seed.
  --seeds N      the number of clusters (100)
  --from S       the first seed (1; with --minutes: derived from the current time)
  --minutes M    runs for this long instead
  --accounts     skips the seeds without accounts
  --uploads      skips the seeds that are not runs of uploads
  --clients      skips the seeds that do not check linearizability
  --crdt         skips the seeds that use raft
  --bail         stops after the first seed that violates an invariant
  --trace        prints every event; one seed unless --seeds is given
  --mutant NAME  injects a bug into the sources, and stops when it is caught: ${Object.keys(MUTANTS).join(', ')}
  SEED...        runs these seeds, too`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string' },
    from: { type: 'string' },
    minutes: { type: 'string' },
    mutant: { type: 'string' },
    accounts: { type: 'boolean', default: false },
    uploads: { type: 'boolean', default: false },
    clients: { type: 'boolean', default: false },
    crdt: { type: 'boolean', default: false },
    bail: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

function numberOf(text: string): number {
  const value = Number(text)
  if (!Number.isFinite(value) || value < 0) throw new RangeError(`not a number: ${text}\n${usage}`)
  return value
}

function* seeds(): Generator<number> {
  yield* positionals.map(numberOf)
  const isTimed = values.minutes !== undefined
  const until = isTimed ? Date.now() + numberOf(values.minutes ?? '') * 60_000 : Infinity
  const from = numberOf(values.from ?? String(isTimed ? Date.now() % 2 ** 31 : 1))
  const defaultCount = positionals.length > 0 ? 0 : values.trace ? 1 : 100
  const count = values.seeds !== undefined ? numberOf(values.seeds) : isTimed ? Infinity : defaultCount
  const filters = [
    values.accounts && hasAccounts,
    values.uploads && hasUploads,
    values.clients && hasClients,
    values.crdt && usesCrdt,
  ].filter((filter) => filter !== false)
  for (let seed = from, left = count; left > 0 && Date.now() < until; seed++) {
    if (filters.length > 0 && !filters.some((accepts) => accepts(seed))) continue
    left--
    yield seed
  }
}

async function main(): Promise<void> {
  const { mutant, trace } = values
  // Disable stack traces: most errors in a simulation are expected, and capturing their stacks is expensive.
  if (!trace) Error.stackTraceLimit = 0
  const planted = mutant === undefined ? undefined : plant(mutant)
  // Load the code under test only now, so that the bug injected with `--mutant` is patched into it.
  const { simulate } = await import('./run.ts')
  const startedAt = performance.now()
  const totals: Counts = new Map()
  let [runs, failed, virtualMs] = [0, 0, 0]
  for (const seed of seeds()) {
    const outcome = await simulate(seed, trace ? console.log : undefined, planted?.violates)
    runs++
    virtualMs += outcome.virtualMs
    for (const [counter, count] of outcome.counts) totals.set(counter, (totals.get(counter) ?? 0) + count)
    if (outcome.violations.size === 0) continue
    failed++
    for (const [invariant, text] of outcome.violations) console.log(`seed ${seed} violates ${invariant} at ${text}`)
    console.log(`  replay: pnpm sim:cluster --from ${seed} --trace${mutant === undefined ? '' : ` --mutant ${mutant}`}`)
    if (values.bail || planted?.violates.some((invariant) => outcome.violations.has(invariant))) break
  }
  console.log(COUNTERS.map((counter) => `${counter}=${totals.get(counter) ?? 0}`).join(' '))
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1)
  console.error(`${runs} seeds, ${(virtualMs / 3_600_000).toFixed(1)} virtual hours in ${seconds} s, ${failed} failed`)
  if (failed > 0) process.exitCode = 1
}

if (values.help) console.log(usage)
else await main()
