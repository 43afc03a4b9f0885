import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/**
 * The slowest test files. This list is used when no timings have been recorded yet, as in a fresh clone. Starting one
 * of these files last would leave the other CPUs idle.
 */
const long: readonly string[] = [
  'networks.test.ts',
  'hosts.test.ts',
  'joining.test.ts',
  'bootstrap.test.ts',
  'restart.test.ts',
  'damage.test.ts',
  'raft.sim.test.ts',
  'cluster.sim.test.ts',
  'crash.slow.test.ts',
  'state.slow.test.ts',
  'commands.slow.test.ts',
  'kubo.slow.test.ts',
]

const rank = ({ moduleId }: TestSpecification): number => {
  const at = long.indexOf(basename(moduleId))
  return at === -1 ? long.length : at
}

/** Runs slow files first. Without timings from an earlier run, Vitest sorts by file size, which is a poor predictor. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const projects = [...new Set(sorted.map(({ project }) => project.name))]
    const projectIndex = ({ project }: TestSpecification) => projects.indexOf(project.name)
    return sorted.toSorted((a, b) => projectIndex(a) - projectIndex(b) || rank(a) - rank(b))
  }
}
