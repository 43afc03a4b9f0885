import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'

/** Divides the test files between the test commands: docs/internals/testing.md#the-three-commands. */

export const ROOT = join(import.meta.dirname, '../..')

export const CI_COMMANDS = ['test', 'test:full'] as const
export const COMMANDS = [...CI_COMMANDS, 'test:long'] as const
export type Command = (typeof COMMANDS)[number]

/** The files that `pnpm test` runs in addition to the unit tests. They need neither root, Go, Chromium nor a network. */
export const QUICK_FILES: readonly string[] = [
  // The service's commands, compared with the recordings of Go.
  'apps/service/test/commands.slow.test.ts',
  'apps/service/test/init.slow.test.ts',
  'apps/service/test/state.slow.test.ts',
  // The bundles, the reference pages and the built libraries.
  'apps/ctl/test/bundle.slow.test.ts',
  'tools/docs/reference.slow.test.ts',
  'tools/exports/awaited-work.slow.test.ts',
  // Clusters of real processes: start, join, restart, removal, a lost disk, and recovery.
  'tests/e2e/test/bootstrap.test.ts',
  'tests/e2e/test/inputs.test.ts',
  'tests/e2e/test/lost-volumes.test.ts',
  'tests/e2e/test/majority-lost-doc.test.ts',
  'tests/e2e/test/metrics.test.ts',
  'tests/e2e/test/pin-update.test.ts',
  'tests/e2e/test/quorum.test.ts',
  'tests/e2e/test/restart.test.ts',
  'tests/e2e/test/secrets.test.ts',
  'tests/e2e/test/starting-doc.test.ts',
]

/** The files of `pnpm test:long`. They check at scale (many rounds, injected bugs, pins, peers or networks), or build releases or sites. */
export const LONG_FILES: readonly string[] = [
  'apps/service/test/kubernetes/controller.slow.test.ts',
  'apps/service/test/kubernetes/operations.slow.test.ts',
  'packages/consensus-raft/test/session/chaos.sim.test.ts',
  'packages/consensus-raft/test/start/every-start.sim.test.ts',
  'packages/core/test/sim/mutants.sim.test.ts',
  'packages/ipfs-connector/test/migration-crash.slow.test.ts',
  'packages/raft/test/node/chaos.sim.test.ts',
  'packages/raft/test/sim/planted-bugs.sim.test.ts',
  'tests/e2e/test/accounts-upgrade.test.ts',
  'tests/e2e/test/chaos.timed.test.ts',
  'tests/e2e/test/dashboard-large.test.ts',
  'tests/e2e/test/downgrade-doc.test.ts',
  'tests/e2e/test/follow-name.test.ts',
  'tests/e2e/test/hosts.test.ts',
  'tests/e2e/test/hosts.timed.test.ts',
  'tests/e2e/test/incremental-add.test.ts',
  'tests/e2e/test/joining.test.ts',
  'tests/e2e/test/large-join.test.ts',
  'tests/e2e/test/nat.test.ts',
  'tests/e2e/test/networks.kubo.test.ts',
  'tests/e2e/test/networks.test.ts',
  'tests/e2e/test/own-work.timed.test.ts',
  'tests/e2e/test/rounds.test.ts',
  'tests/e2e/test/site-generators.test.ts',
  'tests/e2e/test/slow-downloads.timed.test.ts',
  'tests/e2e/test/soak-mutants.kubo.test.ts',
  'tests/e2e/test/soak.kubo.test.ts',
  'tests/interop/test/nat.test.ts',
  'tests/interop/test/networks.test.ts',
  'tests/interop/test/soak.test.ts',
  'tests/interop/test/uploads.test.ts',
  'tools/release/git-url.slow.test.ts',
]

export interface TestFile {
  /** The path from the repository's root. */
  readonly path: string
  /** The name of its Vitest project. */
  readonly project: string
  readonly command: Command
}

/** Returns all test files, sorted by path. */
export async function listFiles(): Promise<TestFile[]> {
  const vitest = join(ROOT, 'node_modules/.bin/vitest')
  const { stdout } = await promisify(execFile)(vitest, ['list', '--filesOnly', '--json'], { cwd: ROOT })
  const listed: readonly { file: string; projectName: string }[] = JSON.parse(stdout)
  return listed
    .toSorted((a, b) => (a.file < b.file ? -1 : 1))
    .map(({ file, projectName: project }) => {
      const path = relative(ROOT, file)
      return { path, project, command: commandOf(project, path) }
    })
}

/** Returns the files for one of `count` machines. Shards are numbered from 1. */
export const shardOf = (files: readonly TestFile[], shard: number, count: number): TestFile[] =>
  files.filter((_, i) => i % count === shard - 1)

/** Whether a file takes its inputs from `TEST_SEED`, which it gets through fast-check. */
export const isSeeded = ({ path }: TestFile): boolean =>
  /^import .* from 'fast-check'$/m.test(readFileSync(join(ROOT, path), 'utf8'))

function commandOf(project: string, file: string): Command {
  if (project === 'unit' || QUICK_FILES.includes(file)) return 'test'
  return LONG_FILES.includes(file) ? 'test:long' : 'test:full'
}
