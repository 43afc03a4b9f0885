import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { REPOSITORY_FILES } from '../repository.ts'
import { COMMANDS, type Command, isSeeded, listFiles, ROOT, shardOf } from './commands.ts'

const all = listFiles()
const filesOf = (command: Command): string[] => all.filter((file) => file.command === command).map(({ path }) => path)
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')
const sources = REPOSITORY_FILES.filter((file) => file.endsWith('.ts'))

it('every test file belongs to exactly one command', () => {
  const tests = sources.filter((file) => /\.(test|spec)\.ts$/.test(file))
  expect(COMMANDS.flatMap(filesOf).sort()).toEqual(tests.sort())
})

it('every test file belongs to exactly one shard', () => {
  const paths = [1, 2, 3].flatMap((shard) => shardOf(all, shard, 3)).map(({ path }) => path)
  expect(paths.sort()).toEqual(all.map(({ path }) => path))
})

it('`pnpm test:long` gives a fresh seed to every file that draws from fast-check', () => {
  const users = sources.filter((file) => /\bfc\s*\.(assert|check|sample|readConfigureGlobal)\(/.test(read(file)))
  expect(all.filter(isSeeded).map(({ path }) => path)).toEqual(users)
})

it('CI runs each of its commands once', () => {
  expect(read('.ci/run').match(/(?<=^npx pnpm )\S+/gm)).toEqual(['check', 'test', 'test:full'])
})

it('`pnpm test` measures no wall-clock time (wait for a condition, or move the test to a *.timed.test.ts)', () => {
  const elapsed = /\b(performance\.now|Date\.now|systemClock\.\w+|hrtime\.bigint)\(\) - [a-z]/
  const shared = sources.filter((file) => /\/src\/testing\/|\.suite\.ts$/.test(file))
  expect([...filesOf('test'), ...shared].filter((file) => elapsed.test(read(file)))).toEqual([])
})

it('no test is skipped without a reason (use `needs` of @cluster/testkit)', () => {
  const unexplained = /\b(it|test|describe)(\.concurrent)?\.(skipIf|runIf|skip|todo)\b/
  expect(sources.filter((file) => unexplained.test(read(file)))).toEqual([])
})
