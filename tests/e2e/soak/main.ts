import { parseArgs } from 'node:util'
import { runSoak } from './soak.ts'

const usage = `Runs three real peers under a mixed workload with faults, and checks for data loss and leaks. Needs a build, and Go for Kubo.
  --minutes N     duration (default 10); each round is a minute of load, and a check of a minute or two
  --ipfs KIND     mixed (default), kubo or embedded
  --cores N       rest between rounds, so as to use this many cores on average, such as 0.5 (Linux only)
  --mutant NAME   inject one of the bugs of \`pnpm sim:cluster\` into the peers, and stop when it is caught
  --spare         never restart the first peer, so that leaks show up in the resource table
  --seed S        random seed (default: the current time); after a fault, a new cluster goes on with the next one`

/** Ends a run whose clusters fail at once, as they do without a build. */
const FAILED_SEEDS_MAX = 30

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '10' },
      ipfs: { type: 'string', default: 'mixed' },
      cores: { type: 'string' },
      mutant: { type: 'string' },
      spare: { type: 'boolean', default: false },
      seed: { type: 'string', default: `${Date.now() % 2 ** 31}` },
      help: { type: 'boolean', default: false },
    },
  })
  const { ipfs: kind } = values
  const [minutes, seed] = [Number(values.minutes), Number(values.seed)]
  const cores = values.cores === undefined ? undefined : Number(values.cores)
  const isKind = kind === 'mixed' || kind === 'kubo' || kind === 'embedded'
  const isValid = minutes > 0 && (cores ?? 1) > 0 && Number.isInteger(seed) && isKind
  if (values.help || !isValid) {
    console.log(usage)
    process.exitCode = values.help ? 0 : 2
    return
  }
  const started = performance.now()
  const log = (text: string) => console.log(`${((performance.now() - started) / 1000).toFixed(0)} s: ${text}`)
  const left = () => started + minutes * 60_000 - performance.now()
  const { mutant, spare: sparesFirst } = values
  const failed: number[] = []
  for (let next = seed; left() > 0; next++) {
    log(`seed ${next}`)
    const { faults } = await runSoak({ ms: left(), seed: next, kind, cores, mutant, sparesFirst, log })
    if (faults.length === 0) break
    failed.push(next)
    if (mutant !== undefined || failed.length === FAILED_SEEDS_MAX) break
  }
  log(failed.length === 0 ? 'no faults' : `faults with these seeds: ${failed.join(', ')}`)
  if (failed.length > 0) process.exitCode = 1
}

await main()
