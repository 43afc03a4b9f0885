import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { LongestFirst } from './tools/test/longest-first.ts'

/** This export condition resolves workspace packages to their sources, so that tests never use a stale build. */
const conditions = ['@cluster/source']

const project = (name: string, include: string[], extra: Record<string, unknown> = {}) => ({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: { name, include, retry: 0, environment: 'node', setupFiles: ['tools/test/seeded.ts'], ...extra },
})

/**
 * Use at least two workers. By default Vitest reserves one CPU for its mostly idle main process, which would waste half
 * of a two-CPU machine.
 */
const maxWorkers = Math.max(2, availableParallelism() - 1)

export default defineConfig({
  test: {
    globalSetup: ['tools/test/seed.ts'],
    sequence: { sequencer: LongestFirst },
    projects: [
      project('unit', ['packages/*/test/**/*.test.ts', 'apps/*/test/**/*.test.ts', 'tools/**/*.test.ts'], {
        exclude: ['**/*.sim.test.ts', '**/*.slow.test.ts', '**/*.timed.test.ts'],
        // These timeouts only catch hangs. They are generous, because a busy machine can stall a process for ten
        // seconds.
        testTimeout: 60_000,
        hookTimeout: 60_000,
        expect: { poll: { timeout: 20_000 } },
        // Share modules between test files. With isolation, unit tests spend most of their time reloading modules.
        isolate: false,
        maxWorkers,
      }),
      project(
        'sim',
        ['packages/*/test/**/*.sim.test.ts', '{packages,apps}/*/test/**/*.slow.test.ts', 'tools/**/*.slow.test.ts'],
        {
          testTimeout: 240_000,
          hookTimeout: 240_000,
          maxWorkers,
        },
      ),
      project('e2e', ['tests/e2e/test/**/*.test.ts'], {
        exclude: ['**/*.kubo.test.ts', '**/*.timed.test.ts'],
        testTimeout: 120_000,
        hookTimeout: 120_000,
        // These tests mostly wait for timeouts and elections.
        maxWorkers: 3,
        sequence: { groupOrder: 1 },
      }),
      // These tests measure time, so they need the machine to themselves.
      project('timed', ['{tests/e2e,packages/*}/test/**/*.timed.test.ts'], {
        testTimeout: 120_000,
        hookTimeout: 120_000,
        fileParallelism: false,
      }),
      project('interop', ['tests/interop/test/**/*.test.ts', 'tests/e2e/test/**/*.kubo.test.ts'], {
        testTimeout: 240_000,
        hookTimeout: 600_000,
        // These tests wait for Kubo, for Go's timeouts and for pings.
        maxWorkers: 3,
      }),
    ],
  },
})
