import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { goPeerProgram, kuboProgram } from '@cluster/testkit/go-programs'
import { COMMANDS, isSeeded, listFiles, ROOT, shardOf, type TestFile } from './commands.ts'
import { runTests } from './run-tests.ts'
import { seedOf } from './seed.ts'
import { Summary } from './summary.ts'

/** The test commands: docs/internals/testing.md#the-commands. A stage runs even if an earlier one failed. */

const [, , name, option = '--shard=1/1', ...extra] = process.argv
const command = COMMANDS.find((known) => known === name)
const [, shard = 0, shards = 0] = /^--shard=(\d+)\/(\d+)$/.exec(option)?.map(Number) ?? []
if (command === undefined || shard < 1 || shard > shards || extra.length > 0) {
  console.error('The only option is --shard=N/COUNT, as in --shard=1/2. To run some tests: pnpm exec vitest run FILE')
  process.exit(2)
}

const summary = new Summary({ isCi: Boolean(process.env.CI) })

/** Returns the milliseconds that the machine's CPUs have been idle since its start, on average. */
const idleMs = (): number => cpus().reduce((sum, { times }, _, all) => sum + times.idle / all.length, 0)

async function stage(title: string, work: () => Promise<boolean>): Promise<void> {
  console.log(`\n=== ${title}`)
  const [started, idleBefore] = [performance.now(), idleMs()]
  const isOk = await work().catch((err) => {
    summary.addError(title, Object(err))
    return false
  })
  summary.addStage({ name: title, ms: performance.now() - started, idleMs: idleMs() - idleBefore, isOk })
  console.log(`=== ${title}: ${isOk ? 'ok' : 'failed'}`)
}

async function pnpm(...args: readonly string[]): Promise<boolean> {
  const child = spawn(join(ROOT, 'node_modules/.bin/pnpm'), args, { cwd: ROOT, stdio: 'inherit' })
  const [code] = await once(child, 'close')
  return code === 0
}

async function test(title: string, files: readonly TestFile[], skipReason?: string): Promise<void> {
  const paths = files.map(({ path }) => path)
  if (paths.length > 0) await stage(title, () => runTests(paths, { root: ROOT }, summary, skipReason))
}

async function buildGoPrograms(): Promise<boolean> {
  await kuboProgram()
  await goPeerProgram()
  return true
}

const hasGo = spawnSync('go', ['version']).status === 0
await stage('build', () => pnpm('build'))
// Test files would otherwise build these programs concurrently, and within their timeouts.
if (command !== 'test' && hasGo) await stage('Kubo and gopeer', buildGoPrograms)

const all = listFiles()
const isLong = command === 'test:long'
const own = all.filter((file) => file.command === command || (isLong && isSeeded(file)))
const seed = isLong ? seedOf({ TEST_SEED: 'random', ...process.env }) : undefined
if (seed !== undefined) process.env.TEST_SEED = String(seed)
// The month occupies a worker for much of the run, and mostly waits.
if (isLong || command === 'test:mutants') process.env.TEST_EXTRA_WORKERS ??= '1'

const groups = Object.groupBy(shardOf(own, shard, shards), ({ project }) => {
  if ((project === 'kubo' || project === 'interop') && !hasGo) return 'skipped'
  return project === 'smoke' || project === 'timed' ? project : 'pooled'
})
// The summary repeats the title, and with it the seed that replays a failure.
await test(seed === undefined ? 'tests' : `tests with TEST_SEED=${seed}`, groups.pooled ?? [])
await test("the README's cluster", groups.smoke ?? [])
await test('timed tests', groups.timed ?? [])
await test('real Kubo and Go peers', groups.skipped ?? [], 'needs Go')

console.log()
for (const other of COMMANDS.filter((each) => each !== command))
  console.log(`\`pnpm ${other}\` runs ${all.filter((file) => file.command === other).length} other test files.`)
console.log()
console.log(summary.toString())
process.exitCode = summary.isOk ? 0 : 1
