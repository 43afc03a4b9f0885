import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { PROJECTS } from './commands.ts'

const ORDER: readonly string[] = PROJECTS
/** These files run for the longest, but are short, so that Vitest would start them late. */
const LONGEST = /\/(month[^/]*|dashboard)\.e2e\.[^/]*$/

function rank({ project, moduleId }: TestSpecification): number {
  if (LONGEST.test(moduleId)) return -1
  // These are many and never wait, so they keep the CPUs busy while the last clusters finish.
  if (moduleId.endsWith('.sim.long.test.ts')) return ORDER.indexOf('e2e') + 0.5
  return ORDER.indexOf(project.name)
}

/**
 * Starts the longest files, and then the projects in the order of `PROJECTS`. Within a project, Vitest puts the slowest
 * files of the last run first, or without a last run the largest.
 */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}
