import { expect, it } from 'vitest'
import { parseChange, sectionOf, withSection } from './changes.ts'

it('groups changesets for the changelog, with major changes first and fixes last', () => {
  const file = (head: string, text: string) => parseChange(`---\n${head}---\n\n${text}\n`) ?? expect.unreachable()
  const changes = [
    file('"@cluster/core": patch\n"@cluster/ctl": patch\n', 'A peer starts.'),
    file('"@cluster/core": patch\n"@cluster/ctl": minor\n', 'New: `pin`.\n\nIt pins.'),
    file("'@cluster/service': minor\n", 'A disk may fail.'),
    file('"@cluster/service": major\n', 'It installs.'),
    file('"@cluster/runtime": minor\n', '- A clock.\n- A timer.'),
  ]
  expect(parseChange('# Changesets\n')).toBeUndefined()
  expect(sectionOf('1.2.0', changes)).toBe(`## 1.2.0

### Changed

- It installs.

### New

- A clock.
- A timer.
- A disk may fail.
- New: \`pin\`.

  It pins.

### Fixed

- A peer starts.
`)
})

it.each([
  ['', ''],
  ['## Unreleased\n\n### Check your files\n\nIt costs $1.\n\n', '### Check your files\n\nIt costs $1.\n\n'],
])('opens the new section with the unreleased notes: %j', (unreleased, notes) => {
  expect(withSection(`# Changelog\n\n${unreleased}## 1.0.0\n\n- Old.\n`, '## 1.1.0\n\n### Fixed\n\n- New.\n')).toBe(
    `# Changelog\n\n## 1.1.0\n\n${notes}### Fixed\n\n- New.\n\n## 1.0.0\n\n- Old.\n`,
  )
})
