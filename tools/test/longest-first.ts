import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** What takes long in a fresh clone: one of these at the end would leave the other processors idle. */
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

/** Vitest knows how long a file takes only where it has run before. Else the size would decide, which says little. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const projects = [...new Set(sorted.map(({ project }) => project.name))]
    const placeOf = ({ project }: TestSpecification) => projects.indexOf(project.name)
    return sorted.toSorted((a, b) => placeOf(a) - placeOf(b) || rank(a) - rank(b))
  }
}
