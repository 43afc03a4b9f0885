import { parseArgs } from 'node:util'
import { faultText } from './explain.ts'
import { runSoak } from './soak.ts'

const usage = `Runs three real peers under a mixed workload with faults, and checks for data loss and leaks. Needs a build, and Go for Kubo.
  --minutes N     duration (default 10); each round is 30 s of load, and a check of a minute or two
  --ipfs KIND     mixed (default), kubo or embedded
  --cores N       rest between rounds, so as to use this many cores on average, such as 0.5 (Linux only)
  --mutant NAME   inject one of the bugs of \`pnpm sim:cluster\` into the peers
  --spare         never restart the first peer, so that leaks show up in the resource table
  --seed S        random seed (default: the current time)`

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
  log(`seed ${seed}`)
  const { faults, count, logs } = await runSoak({
    ms: minutes * 60_000,
    seed,
    kind,
    cores,
    mutant: values.mutant,
    sparesFirst: values.spare,
    log,
  })
  if (faults.length === 0) return
  for (const fault of faults) console.error(faultText(fault))
  console.error(`${count} faults with seed ${seed}; peer logs are in ${logs}`)
  process.exitCode = 1
}

await main()
