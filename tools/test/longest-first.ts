import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { PROJECTS } from './commands.ts'

const ORDER: readonly string[] = PROJECTS
/** These files take half an hour, and mostly wait. */
const MONTH = /\/month[^/]*\.test\.ts$/
const rank = ({ project, moduleId }: TestSpecification): number =>
  MONTH.test(moduleId) ? -1 : ORDER.indexOf(project.name)

/** Starts the month, and then the projects in the order of `PROJECTS`. Within one, Vitest puts the slowest files of the last run first. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}
