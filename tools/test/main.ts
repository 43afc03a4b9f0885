import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * The test command. It lints, type-checks and builds the code, runs all tests from cheapest to most expensive, and
 * prints a one-line summary. If `go` is not installed, the tests that need it (real Kubo, Go raft peers) are skipped
 * with a notice.
 */

interface Counts {
  passed: number
  failed: number
  skipped: number
  /** Each failure with its test name, to be repeated at the end. */
  readonly failures: string[]
}

/** The fields of vitest's JSON report that are used here. */
interface Report {
  numPassedTests: number
  numFailedTests: number
  numPendingTests: number
  testResults: {
    name: string
    status: string
    message: string
    assertionResults: { fullName: string; status: string; failureMessages: string[] }[]
  }[]
}

/** Number of lines of each error message to repeat in the final summary. */
const SHOWN = 12

const failuresOf = ({ testResults }: Report): readonly string[] =>
  testResults
    .filter(({ status }) => status === 'failed')
    .flatMap(({ name, message, assertionResults }) => {
      const tests = assertionResults.filter(({ status }) => status === 'failed')
      // If the file failed but none of its tests did, a hook has failed. Report the file's error message instead.
      if (tests.length === 0) return [`${name}\n${message}`]
      return tests.map(({ fullName, failureMessages }) => `${name}: ${fullName}\n${failureMessages.join('\n')}`)
    })
    .map((text) => text.split('\n').slice(0, SHOWN).join('\n'))

const bin = (name: string): string => join(import.meta.dirname, '../../node_modules/.bin', name)

async function run(title: string, command: string, args: readonly string[]): Promise<boolean> {
  const started = performance.now()
  console.log(`\n=== ${title}`)
  const child = spawn(command, args, { stdio: 'inherit', env: { ...process.env, TURBO_TELEMETRY_DISABLED: '1' } })
  const [code] = await once(child, 'close')
  console.log(
    `=== ${title}: ${code === 0 ? 'ok' : `failed (${code})`} in ${((performance.now() - started) / 1000).toFixed(1)} s`,
  )
  return code === 0
}

async function runVitest(title: string, project: string, total: Counts): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), 'test-report-'))
  const report = join(folder, 'report.json')
  try {
    const ok = await run(title, bin('vitest'), [
      'run',
      '--project',
      project,
      '--reporter=default',
      '--reporter=json',
      `--outputFile.json=${report}`,
      '--passWithNoTests',
    ])
    const results: Report = JSON.parse(await readFile(report, 'utf8'))
    total.passed += results.numPassedTests
    total.failed += results.numFailedTests
    total.skipped += results.numPendingTests
    total.failures.push(...failuresOf(results))
    return ok
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function hasGo(): Promise<boolean> {
  const child = spawn('go', ['version'], { stdio: 'ignore' })
  return new Promise((resolve) => {
    child.once('error', () => resolve(false))
    child.once('close', (code) => resolve(code === 0))
  })
}

async function main(): Promise<void> {
  const total: Counts = { passed: 0, failed: 0, skipped: 0, failures: [] }
  const go = await hasGo()
  const failed: string[] = []
  const step = async (title: string, work: Promise<boolean>) => {
    if (!(await work)) failed.push(title)
  }
  await step('style', run('style', bin('biome'), ['check', '.']))
  await step(
    'build and types',
    run('build and types', bin('turbo'), ['run', 'build', 'typecheck', '--output-logs=errors-only']),
  )
  await step('types of the tools', run('types of the tools', bin('tsc'), ['-p', 'tsconfig.json']))
  await step('unit tests', runVitest('unit tests', 'unit', total))
  await step('simulation and crash tests', runVitest('simulation and crash tests', 'sim', total))
  await step('real processes', runVitest('real processes', 'e2e', total))
  await step('real processes, measured', runVitest('real processes, measured', 'timed', total))
  if (go) await step('real Kubo and Go peers', runVitest('real Kubo and Go peers', 'interop', total))
  else console.log('\n=== real Kubo and Go peers: skipped, because `go` is not installed (it builds both)')

  for (const failure of total.failures) console.error(`\n${failure}`)
  if (failed.length > 0) console.error(`\nfailed: ${failed.join(', ')}`)
  console.log(`\n${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`)
  process.exitCode = failed.length > 0 || total.failed > 0 || total.passed === 0 ? 1 : 0
}

await main()
