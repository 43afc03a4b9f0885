import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/**
 * The slowest test files. This list is used when no timings have been recorded yet, as in a fresh clone. Starting one
 * of these files last would leave the other CPUs idle.
 */
const long: readonly string[] = [
  'adoption.test.ts',
  'tcp-example.test.ts',
  'networks.test.ts',
  'hosts.test.ts',
  'cluster.sim.test.ts',
  'git-url.slow.test.ts',
  'chart.slow.test.ts',
  'guide.slow.test.ts',
  'vendor.slow.test.ts',
  'upgrade.test.ts',
  'archive.slow.test.ts',
  'reference.slow.test.ts',
  'install.slow.test.ts',
  'raft.sim.test.ts',
  'plugin-types.slow.test.ts',
  'state.slow.test.ts',
  'joining.test.ts',
  'mistakes.test.ts',
  'split-brain.test.ts',
  'readme.test.ts',
  'membership.test.ts',
  'leaving.test.ts',
  'dashboard.test.ts',
  'damage.test.ts',
  'pinning-faults.test.ts',
  'diverged.test.ts',
  'lost-volumes.test.ts',
  'lost-founder.test.ts',
  'stopping.test.ts',
  'ctl-accounts.test.ts',
  'dashboard-pins.test.ts',
  'operations-doc.test.ts',
  'last-replica.kubo.test.ts',
  'undo.kubo.test.ts',
  'leadership.test.ts',
  'gc.kubo.test.ts',
]

const rank = ({ moduleId }: TestSpecification): number => {
  const at = long.indexOf(basename(moduleId))
  return at === -1 ? long.length : at
}

/** Runs slow files first. Without timings from an earlier run, Vitest sorts by file size, which is a poor predictor. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    // Unit tests come last: they are short, and a worker keeps its modules only from one of them to the next.
    const isShared = ({ project }: TestSpecification) => Number(!project.config.isolate)
    return sorted.toSorted((a, b) => isShared(a) - isShared(b) || rank(a) - rank(b))
  }
}
