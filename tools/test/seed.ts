import { randomInt } from 'node:crypto'
import type { TestProject } from 'vitest/node'

declare module 'vitest' {
  interface ProvidedContext {
    seed: number
  }
}

const MAX_SEED = 2 ** 31 - 1

/** Returns the seed of the property tests. The default is fixed, so that CI is deterministic. */
export function seedOf({ TEST_SEED: setting = '' }: NodeJS.ProcessEnv): number {
  if (setting === '') return 1
  if (setting === 'random') return randomInt(MAX_SEED)
  if (/^\d+$/.test(setting) && Number(setting) <= MAX_SEED) return Number(setting)
  throw new Error(`TEST_SEED is "${setting}": use an integer from 0 to ${MAX_SEED}, or "random"`)
}

/** Vitest's global setup. It runs once, so all test files share one seed, even a random one. */
export function setup(project: TestProject): void {
  const seed = seedOf(process.env)
  console.log(`property tests use TEST_SEED=${seed}`)
  project.provide('seed', seed)
}
