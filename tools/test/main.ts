import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { COMMANDS, listStages, ROOT, seededStages } from './commands.ts'
import { runTests } from './run-tests.ts'
import { seedOf } from './seed.ts'
import { Summary } from './summary.ts'

/** The test commands: docs/internals/testing.md#the-three-commands. A stage runs even if an earlier one failed. */

/** How many new seeds `pnpm test:long` gives each simulation. Twenty cover each kind of cluster run twice. */
const FRESH_SEEDS = { sim: 1_500, 'sim:cluster': 20 }

const [, , name, ...extra] = process.argv
const command = COMMANDS.find((known) => known === name)
if (command === undefined || extra.length > 0) {
  console.error('The test commands take no arguments. To run some tests: pnpm exec vitest run FILE')
  process.exit(2)
}

const summary = new Summary({ isCi: Boolean(process.env.CI) })

async function stage(title: string, work: () => Promise<boolean>): Promise<void> {
  console.log(`\n=== ${title}`)
  const started = performance.now()
  const isOk = await work()
  summary.addStage(title, performance.now() - started, isOk)
  console.log(`=== ${title}: ${isOk ? 'ok' : 'failed'}`)
}

async function run(tool: string, ...args: readonly string[]): Promise<boolean> {
  const env = { ...process.env, TURBO_TELEMETRY_DISABLED: '1' }
  const child = spawn(join(ROOT, 'node_modules/.bin', tool), args, { cwd: ROOT, stdio: 'inherit', env })
  const [code] = await once(child, 'close')
  return code === 0
}

const turbo = (...tasks: readonly string[]) => run('turbo', 'run', ...tasks, '--output-logs=errors-only')

if (command === 'test') {
  await stage('lint', () => run('biome', 'check', '.'))
  await stage('build', () => turbo('build'))
  await stage('types', () => run('pnpm', 'typecheck'))
} else {
  // After `pnpm test`, Turborepo has the build in its cache.
  await stage('build', () => turbo('build'))
}

const hasGo = spawnSync('go', ['version']).status === 0
const stages = await listStages()
for (const { project, title, files } of stages[command]) {
  const skipReason = project === 'interop' && !hasGo ? 'needs Go' : undefined
  await stage(title, () => runTests(files, { root: ROOT, project }, summary, skipReason))
}

if (command === 'test:long') {
  const seed = seedOf({ TEST_SEED: 'random', ...process.env })
  process.env.TEST_SEED = String(seed)
  // Each title is the command that replays the stage, so that the summary repeats it.
  for (const { project, files } of seededStages(stages)) {
    const title = `TEST_SEED=${seed} pnpm exec vitest run --project ${project} FILE`
    await stage(title, () => runTests(files, { root: ROOT, project }, summary))
  }
  for (const [script, count] of Object.entries(FRESH_SEEDS)) {
    const args = [script, '--from', String(seed), '--seeds', String(count)]
    await stage(`pnpm ${args.join(' ')}`, () => run('pnpm', ...args))
  }
}

console.log()
for (const other of COMMANDS.filter((each) => each !== command))
  console.log(`\`pnpm ${other}\` runs ${stages[other].flatMap(({ files }) => files).length} other test files.`)
console.log()
console.log(summary.toString())
process.exitCode = summary.isOk ? 0 : 1
