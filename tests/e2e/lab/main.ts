import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startVitest, type TestCase } from 'vitest/node'
import './row.ts'

const usage = `Runs the network fault tests repeatedly. Needs a build, and has the same requirements as those tests.
  --times N    number of repetitions (default 10)
  --row TEXT   only run tests whose name contains TEXT; can be repeated
  --kubo       test all networks with a Kubo per peer instead of embedded IPFS`

const seconds = (milliseconds: number): string => (milliseconds / 1000).toFixed(1)

/** The results of all runs of one test. */
class Row {
  passed = 0
  runs = 0
  readonly #timings = new Map<string, number[]>()

  add(test: TestCase): void {
    this.runs++
    if (test.ok()) this.passed++
    for (const [name, took] of Object.entries(timingsOf(test)))
      this.#timings.set(name, [...(this.#timings.get(name) ?? []), took])
  }

  /** The pass count, and the minimum and maximum duration of each step. */
  get text(): string {
    const spans = [...this.#timings].map(
      ([name, took]) => `${name} ${seconds(Math.min(...took))} to ${seconds(Math.max(...took))} s`,
    )
    return `${this.passed} of ${this.runs}: ${spans.join(', ')}`
  }
}

const timingsOf = (test: TestCase): Record<string, number> => ({
  ...test.meta().timings,
  all: test.diagnostic()?.duration ?? 0,
})

async function run(kubo: boolean, chosen: readonly string[]): Promise<ReadonlyMap<string, Row>> {
  const rows = new Map<string, Row>()
  const onTestCaseResult = (test: TestCase) => {
    if (test.result().state === 'skipped') return
    const timings = Object.entries(timingsOf(test)).map(([name, took]) => `${name} ${seconds(took)} s`)
    console.log(`${test.ok() ? 'passed' : 'FAILED'}: ${test.name}\n  ${timings.join(', ')}`)
    for (const { message, cause } of test.result().errors ?? []) console.log(message, cause ?? '')
    const row = rows.get(test.fullName) ?? new Row()
    row.add(test)
    rows.set(test.fullName, row)
  }
  const files = kubo ? ['networks.kubo'] : ['tests/e2e/test/networks.e2e', 'tests/e2e/test/hosts', 'tests/e2e/test/nat']
  const vitest = await startVitest('test', files, {
    root: join(import.meta.dirname, '../../..'),
    project: kubo ? ['kubo'] : ['e2e', 'timed'],
    watch: false,
    fileParallelism: false,
    testNamePattern: chosen.map((text) => text.replace(/\W/g, '\\$&')).join('|'),
    reporters: ['default', { onTestCaseResult }],
  })
  await vitest.close()
  return rows
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      times: { type: 'string', default: '10' },
      row: { type: 'string', multiple: true, default: [] },
      kubo: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help || !(Number(values.times) > 0)) {
    console.log(usage)
    process.exitCode = values.help ? 0 : 2
    return
  }
  process.env.LAB_TIMES = values.times
  if (values.kubo) process.env.LAB_NETWORKS = 'all'
  const rows = await run(values.kubo, values.row)
  for (const [name, row] of rows) console.log(`${name}\n  ${row.text}`)
  process.exitCode = rows.size > 0 && [...rows.values()].every(({ passed, runs }) => passed === runs) ? 0 : 1
}

await main()
