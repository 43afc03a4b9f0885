import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/**
 * The slowest test files. This list is used when no timings have been recorded yet, as in a fresh clone. Starting one
 * of these files last would leave the other CPUs idle.
 */
const long: readonly string[] = [
  'cluster.sim.test.ts',
  'soak-mutants.kubo.test.ts',
  'soak.kubo.test.ts',
  'upgrade.test.ts',
  'networks.test.ts',
  'hosts.test.ts',
  'git-url.slow.test.ts',
  'vendor.slow.test.ts',
  'chart.slow.test.ts',
  'gc.kubo.test.ts',
  'split-brain.test.ts',
  'last-replica.kubo.test.ts',
  'safe-advice.test.ts',
  'mistakes.test.ts',
  'lost-founder.test.ts',
  'state.slow.test.ts',
  'lost-volumes.test.ts',
  'leadership.test.ts',
  'plugins.slow.test.ts',
  'undo.kubo.test.ts',
  'stopping.test.ts',
  'membership.test.ts',
  'joining.test.ts',
  'dashboard-accounts.test.ts',
  'dashboard.test.ts',
  'fixed-peerset.test.ts',
  'damage.test.ts',
  'moved-peer.test.ts',
  'leaving.test.ts',
  'guide.slow.test.ts',
  'fan-out.test.ts',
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
