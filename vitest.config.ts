import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { isolatedPool } from './tools/test/isolated-pool.ts'
import { LongestFirst } from './tools/test/longest-first.ts'

// The workers inherit this guard against contacting other machines.
createRequire(import.meta.url)('./tools/test/offline.cjs')

/** This export condition resolves workspace packages to their sources, so that tests never use a stale build. */
const conditions = ['@cluster/source']

/** All projects but `timed` share one pool. It has more workers than CPUs, because tests with real processes often wait. */
const maxWorkers = availableParallelism() + 1

/** Node caches compiled modules here, for the workers and for the programs that tests run from their sources. */
process.env.NODE_COMPILE_CACHE ??= join(import.meta.dirname, 'node_modules/.cache/node')

const project = (name: string, include: string[], extra: Record<string, unknown> = {}) => ({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    name,
    include,
    retry: 0,
    environment: 'node',
    setupFiles: ['tools/test/seeded.ts', 'tools/test/reap-file.ts'],
    maxWorkers,
    // These timeouts only catch hangs. They are generous, because the tests share the CPUs.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 20_000 } },
    ...extra,
  },
})

export default defineConfig({
  test: {
    globalSetup: ['tools/test/seed.ts', 'tools/test/reaper.ts'],
    sequence: { sequencer: LongestFirst },
    projects: [
      project('unit', ['packages/*/test/**/*.test.ts', 'apps/*/test/**/*.test.ts', 'tools/**/*.test.ts'], {
        exclude: ['**/*.sim.test.ts', '**/*.slow.test.ts', '**/*.timed.test.ts'],
        testTimeout: 120_000,
        hookTimeout: 120_000,
        // Share modules between test files. With isolation, unit tests spend most of their time reloading modules.
        isolate: false,
        setupFiles: ['tools/test/seeded.ts'],
      }),
      project('sim', [
        'packages/*/test/**/*.sim.test.ts',
        '{packages,apps}/*/test/**/*.slow.test.ts',
        'tools/**/*.slow.test.ts',
      ]),
      project('e2e', ['tests/e2e/test/**/*.test.ts'], { exclude: ['**/*.kubo.test.ts', '**/*.timed.test.ts'] }),
      // These tests measure time, so they need the machine to themselves.
      project('timed', ['{tests/e2e,packages/*}/test/**/*.timed.test.ts'], { maxWorkers: 1 }),
      project('interop', ['tests/interop/test/**/*.test.ts', 'tests/e2e/test/**/*.kubo.test.ts'], {
        hookTimeout: 600_000,
        ...isolatedPool(),
      }),
    ],
  },
})
