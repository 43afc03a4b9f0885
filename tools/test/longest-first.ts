import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { PROJECTS } from './commands.ts'

const ORDER: readonly string[] = PROJECTS
/** These files take from several minutes to half an hour, and mostly wait. */
const LONGEST = /^(month|soak|git-url|providers|rounds|s3)\b.*\.(long|mutants)\.test\.ts$/

function rank({ project, moduleId }: TestSpecification): number {
  const name = basename(moduleId)
  if (LONGEST.test(name)) return name.startsWith('month') ? -2 : -1
  // These are many and never wait, so they keep the CPUs busy while the last clusters finish.
  if (name.endsWith('.sim.long.test.ts')) return ORDER.indexOf('e2e') + 0.5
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
