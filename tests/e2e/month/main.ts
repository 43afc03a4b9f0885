import { parseArgs } from 'node:util'
import { runMonth } from './month.ts'

const usage = `Runs thirty days of ordinary use on three real peers. Needs a build, the git history, root, Go and restic.
  --seed S        random seed (default: the current time)
  --mutant NAME   give the new release a bug of \`pnpm sim:cluster\`, or one of mutants.ts`

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: `${Date.now() % 2 ** 31}` },
    mutant: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})
const seed = Number(values.seed)
if (values.help || !Number.isInteger(seed)) {
  console.log(usage)
  process.exitCode = values.help ? 0 : 2
} else {
  const log = (text: string) => console.log(`${(performance.now() / 1000).toFixed(0)} s: ${text}`)
  log(`seed ${seed}`)
  const fault = await runMonth({ seed, mutant: values.mutant, log })
  log(fault === undefined ? 'no faults' : `${fault.why}\nlogs in ${fault.logs}`)
  if (fault !== undefined) process.exitCode = 1
}
