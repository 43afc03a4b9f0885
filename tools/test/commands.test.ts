import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMMANDS, type Command, listStages, QUICK_FILES, ROOT } from './commands.ts'

const stages = await listStages()
const filesOf = (command: Command): string[] => stages[command].flatMap(({ files }) => files)
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')
const sources = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '*.ts'], { cwd: ROOT, encoding: 'utf8' })
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(ROOT, file)))

it('every test file belongs to exactly one command', () => {
  const tests = sources.filter((file) => /\.(test|spec)\.ts$/.test(file))
  expect(COMMANDS.flatMap(filesOf).sort()).toEqual(tests.sort())
})

it('QUICK_FILES lists only files that exist', () => {
  expect(QUICK_FILES.filter((file) => !filesOf('test').includes(file))).toEqual([])
})

it('CI runs each command once', () => {
  expect(read('.ci/run').match(/(?<=^npx pnpm )test\S*/gm)).toEqual(COMMANDS)
})

it('`pnpm test` measures no wall-clock time (wait for a condition, or move the test to a *.timed.test.ts)', () => {
  const elapsed = /\b(performance\.now|Date\.now|systemClock\.\w+|hrtime\.bigint)\(\) - [a-z]/
  const shared = sources.filter((file) => /\/src\/testing\/|\.suite\.ts$/.test(file))
  expect([...filesOf('test'), ...shared].filter((file) => elapsed.test(read(file)))).toEqual([])
  expect(stages.test.map(({ project }) => project)).not.toContain('timed')
})

it('no test is skipped without a reason (use `needs` of @cluster/testkit)', () => {
  const unexplained = /\b(it|test|describe)(\.concurrent)?\.(skipIf|runIf|skip|todo)\b/
  expect(sources.filter((file) => unexplained.test(read(file)))).toEqual([])
})
