import type { TestCase, TestModule } from 'vitest/node'
import { isExpectedSkip } from './expected-skips.ts'

declare module 'vitest' {
  interface TaskMeta {
    /** Set by `needs` and `skipFor` of @cluster/testkit. */
    skipReason?: string
  }
}

/** Number of lines of each error to repeat. */
const ERROR_LINES = 12
const SLOWEST_FILES = 25

interface Timing {
  readonly name: string
  readonly ms: number
}

interface Stage extends Timing {
  /** How long the average CPU was idle. */
  readonly idleMs: number
  readonly isOk: boolean
}

const timingLine = ({ name, ms }: Timing): string => `${(ms / 1_000).toFixed(0).padStart(6)} s  ${name}`
const stageLine = (stage: Stage): string =>
  `${timingLine(stage)} (CPUs idle for ${(stage.idleMs / 1_000).toFixed(0)} s)`

/** Collects the results of all stages, so that the last lines of the output tell the whole outcome. */
export class Summary {
  readonly #started = performance.now()
  #passed = 0
  #failed = 0
  /** The number of skipped tests for each reason. */
  readonly #skipped = new Map<string, number>()
  readonly #errors = new Set<string>()
  readonly #files: Timing[] = []
  readonly #stages: Stage[] = []
  readonly #isCi: boolean

  /** In CI, an unexpected skip counts as a failure: a missing program must not pass for a passed test. */
  constructor({ isCi }: { isCi: boolean }) {
    this.#isCi = isCi
  }

  get isOk(): boolean {
    return this.#passed > 0 && this.#failed === 0 && this.#stages.every(({ isOk }) => isOk)
  }

  addStage(stage: Stage): void {
    this.#stages.push(stage)
  }

  /** Counts the tests of a file. `skipReason` is for a file whose whole project is skipped. */
  addFile(file: TestModule, skipReason?: string): void {
    const name = file.relativeModuleId
    this.#files.push({ name, ms: file.diagnostic().duration })
    // These are errors of imports and hooks, which belong to no test.
    for (const suite of [file, ...file.children.allSuites()])
      for (const error of suite.errors()) this.addError(name, error)
    for (const test of file.children.allTests()) this.#addTest(test, skipReason)
  }

  addError(where: string, { message, stack }: { message?: string; stack?: string }): void {
    this.#errors.add(`${where}\n${(stack || message || '').split('\n').slice(0, ERROR_LINES).join('\n')}\n`)
  }

  #addTest(test: TestCase, skipReason: string | undefined): void {
    const result = test.result()
    const file = test.module.relativeModuleId
    if (result.state === 'passed') this.#passed++
    else if (result.state === 'failed') {
      this.#failed++
      for (const error of result.errors) this.addError(`${file}: ${test.fullName}`, error)
    } else {
      const note = result.state === 'skipped' ? result.note : undefined
      const reason = skipReason ?? note ?? test.meta().skipReason ?? `not run in ${file}`
      if (this.#isCi && !isExpectedSkip(file, reason)) {
        this.#failed++
        this.addError(file, { message: `skipped in CI, but not listed in tools/test/expected-skips.ts: ${reason}` })
      } else this.#skipped.set(reason, (this.#skipped.get(reason) ?? 0) + 1)
    }
  }

  toString(): string {
    const section = (title: string, lines: readonly string[]) => (lines.length === 0 ? [] : [title, ...lines, ''])
    const skipped = [...this.#skipped].sort(([, a], [, b]) => b - a)
    const failedStages = this.#stages.filter(({ isOk }) => !isOk).map(({ name }) => `  ${name}`)
    const total = { name: 'total', ms: performance.now() - this.#started }
    return [
      ...section(
        'slowest files:',
        this.#files
          .toSorted((a, b) => b.ms - a.ms)
          .slice(0, SLOWEST_FILES)
          .map(timingLine),
      ),
      ...section('stages:', [...this.#stages.map(stageLine), timingLine(total)]),
      ...section(
        'skipped:',
        skipped.map(([reason, count]) => `${String(count).padStart(8)}  ${reason}`),
      ),
      ...this.#errors,
      ...section('failed stages:', failedStages),
      `${this.#passed} passed, ${this.#failed} failed, ${skipped.reduce((sum, [, count]) => sum + count, 0)} skipped`,
    ].join('\n')
  }
}
