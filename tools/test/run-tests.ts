import { type CliOptions, startVitest } from 'vitest/node'
import type { Summary } from './summary.ts'

/** A pattern that matches no test name. Vitest then collects the tests, but runs neither them nor their hooks. */
const NO_TEST = /(?!)/

/** Runs test files, and returns whether they passed. Given a `skipReason`, it only counts their tests as skipped. */
export async function runTests(
  files: readonly string[],
  options: CliOptions,
  summary: Summary,
  skipReason?: string,
): Promise<boolean> {
  const vitest = await startVitest('test', [...files], {
    ...options,
    watch: false,
    ...(skipReason !== undefined && { testNamePattern: NO_TEST }),
  })
  const modules = vitest.state.getTestModules()
  const errors = vitest.state.getUnhandledErrors()
  await vitest.close()
  for (const module of modules) summary.addFile(module, skipReason)
  for (const error of errors) summary.addError('unhandled error', Object(error))
  const isComplete = modules.length === files.length
  if (!isComplete) summary.addError('Vitest', { message: `ran ${modules.length} files instead of ${files.length}` })
  return isComplete && errors.length === 0 && modules.every((module) => module.ok())
}
