import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { type Project, patternsOf } from './tools/test/commands.ts'
import { isolatedPool } from './tools/test/isolated-pool.ts'
import { LongestFirst } from './tools/test/longest-first.ts'

// The workers inherit this guard against contacting other machines.
createRequire(import.meta.url)('./tools/test/offline.cjs')

/** This export condition resolves workspace packages to their sources, so that tests never use a stale build. */
const conditions = ['@cluster/source']

const { TEST_EXTRA_WORKERS = '0' } = process.env
/** The pool of all projects but `unit` and `timed`. It has more workers than CPUs, since real processes often wait. */
const maxWorkers = availableParallelism() + 1 + Number(TEST_EXTRA_WORKERS)

/** Node caches compiled modules here, for the workers and for the programs that tests run from their sources. */
process.env.NODE_COMPILE_CACHE ??= join(import.meta.dirname, 'node_modules/.cache/node')

const project = (name: Project, extra: Record<string, unknown> = {}) => ({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    name,
    ...patternsOf(name),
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

/** Short files share a worker and its modules. With isolation, they would spend most of their time reloading modules. */
const shared = { isolate: false, testTimeout: 120_000, hookTimeout: 120_000 }

/**
 * Node loads the sources itself, which saves Vite's transforms: over ten CPU-seconds for core alone. Such a project
 * can neither mock modules nor import JSX.
 */
const native = {
  execArgv: conditions.map((name) => `--conditions=${name}`),
  experimental: { viteModuleRunner: false, nodeLoader: false },
}

/** These tests never wait, so a further worker would only compile the same code again. */
const unit = {
  ...shared,
  ...native,
  setupFiles: ['tools/test/seeded.ts', 'tools/test/in-memory.ts'],
  maxWorkers: availableParallelism(),
  // Projects with different numbers of workers cannot run at the same time.
  sequence: { groupOrder: 1 },
}

/** The first hook that needs Kubo or `gopeer` builds it. */
const withGo = { hookTimeout: 600_000, ...isolatedPool() }

export default defineConfig({
  test: {
    globalSetup: ['tools/test/environment.ts', 'tools/test/seed.ts', 'tools/test/reaper.ts'],
    sequence: { sequencer: LongestFirst },
    projects: [
      project('unit', unit),
      project('smoke'),
      project('integration', { ...shared, setupFiles: ['tools/test/seeded.ts'] }),
      project('slow'),
      project('sim', { ...native, isolate: false, setupFiles: ['tools/test/seeded.ts'] }),
      project('e2e'),
      project('kubo', withGo),
      project('interop', withGo),
      // These tests measure time, so they need the machine to themselves.
      project('timed', { maxWorkers: 1 }),
    ],
  },
})
