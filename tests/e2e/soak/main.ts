import { parseArgs } from 'node:util'
import { faultText } from './explain.ts'
import { runSoak } from './soak.ts'

const usage = `Runs three real peers under a mixed workload with faults, and checks for data loss. Needs a build, and Go for Kubo.
  --minutes N     duration (default 10); after each minute of load, reading all content back takes another one or two
  --ipfs KIND     kubo (default) or embedded
  --slower N      divide the load and the check frequency by N (default 1)
  --spare         never restart the first peer, so that leaks show up in the resource table
  --seed S        random seed (default: the current time)`

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '10' },
      ipfs: { type: 'string', default: 'kubo' },
      slower: { type: 'string', default: '1' },
      spare: { type: 'boolean', default: false },
      seed: { type: 'string', default: `${Date.now() % 2 ** 31}` },
      help: { type: 'boolean', default: false },
    },
  })
  const { ipfs: kind } = values
  const [minutes, seed, slower] = [Number(values.minutes), Number(values.seed), Number(values.slower)]
  const isValid = minutes > 0 && slower >= 1 && Number.isInteger(seed) && (kind === 'kubo' || kind === 'embedded')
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
    slower,
    sparesFirst: values.spare,
    log,
  })
  if (faults.length === 0) return
  for (const fault of faults) console.error(faultText(fault))
  console.error(`${count} faults with seed ${seed}; peer logs are in ${logs}`)
  process.exitCode = 1
}

await main()
