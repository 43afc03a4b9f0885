import { parseArgs } from 'node:util'
import { errorText } from '@cluster/interface'
import { type Outcome, type RoundsOptions, runRounds, SCENARIOS, type ScenarioName } from './run-rounds.ts'
import { tallyText } from './tally.ts'

const names = Object.keys(SCENARIOS).join(', ')
const usage = `Makes real peers leave, rejoin, lose their disk or switch clusters under write load. Needs a build.
  --rounds N    rounds per scenario (default 50)
  --only NAME   run one scenario: ${names}
  --delay MS    one-way latency between peers (default 10)
  --seed S      random seed (default: the current time)`

/** Maximum length of a printed failure, which could otherwise list thousands of lost pins. */
const FAILURE_MAX = 1_000

async function run(name: ScenarioName, options: RoundsOptions): Promise<Outcome> {
  const started = performance.now()
  const outcome = await runRounds(name, options)
  const seconds = ((performance.now() - started) / 1000).toFixed(0)
  console.log(`${name}: ${outcome.rounds} of ${options.rounds} rounds in ${seconds} s, ${tallyText(outcome.tally)}`)
  if (outcome.failure !== undefined) console.error(errorText(outcome.failure).slice(0, FAILURE_MAX))
  if (outcome.logs !== undefined) console.error(`peer logs are in ${outcome.logs}`)
  return outcome
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      rounds: { type: 'string', default: '50' },
      only: { type: 'string' },
      delay: { type: 'string', default: '10' },
      seed: { type: 'string', default: `${Date.now() % 2 ** 31}` },
      help: { type: 'boolean', default: false },
    },
  })
  const options = { rounds: Number(values.rounds), delayMs: Number(values.delay), seed: Number(values.seed) }
  const isName = (name: string): name is ScenarioName => Object.hasOwn(SCENARIOS, name)
  const chosen = values.only === undefined ? Object.keys(SCENARIOS) : [values.only]
  const scenarios = chosen.filter(isName)
  const isValid = Object.values(options).every(Number.isInteger)
  if (values.help || !isValid || scenarios.length === 0) {
    console.log(usage)
    process.exitCode = values.help ? 0 : 2
    return
  }
  console.log(`seed ${options.seed}`)
  for (const name of scenarios) {
    const { logs } = await run(name, options)
    if (logs !== undefined) process.exitCode = 1
  }
}

await main()
