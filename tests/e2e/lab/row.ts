import { skipFor } from '@cluster/testkit'
import { it, type TestContext } from 'vitest'

declare module 'vitest' {
  interface TaskMeta {
    /** The duration of each step in milliseconds, for `pnpm lab`. */
    timings?: Record<string, number>
  }
}

/** How many times `pnpm lab` runs each test. */
const TIMES = Number(process.env.LAB_TIMES ?? 1)

/** Defines a lab test. If `obstacle` is set, the test is skipped, with `obstacle` as the reason. */
export function row(title: string, obstacle: string | undefined, run: (context: TestContext) => Promise<void>): void {
  for (let i = 0; i < TIMES; i++) it(title, skipFor(obstacle), run)
}

/** Runs a step, and returns its duration in milliseconds. Also records the duration for the report of `pnpm lab`. */
export async function step({ task }: TestContext, name: string, work: () => Promise<unknown>): Promise<number> {
  const started = performance.now()
  await work()
  const took = performance.now() - started
  task.meta.timings = { ...task.meta.timings, [name]: took }
  return took
}
