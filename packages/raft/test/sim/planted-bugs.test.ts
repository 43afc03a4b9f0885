import { expect, test } from 'vitest'
import { patchedSource, plantedBugs } from './planted-bugs.ts'

test.each(plantedBugs.filter((bug) => 'file' in bug))('the planted bug applies to the current source: $name', (bug) => {
  expect(patchedSource(bug)).toContain(bug.wrong)
})
