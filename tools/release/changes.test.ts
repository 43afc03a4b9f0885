import { expect, it } from 'vitest'
import { parseChange, sectionOf } from './changes.ts'

it('groups changesets for the changelog, with major changes first and fixes last', () => {
  const file = (head: string, text: string) => parseChange(`---\n${head}---\n\n${text}\n`) ?? expect.unreachable()
  const changes = [
    file('"@cluster/core": patch\n"@cluster/ctl": patch\n', 'A peer starts.'),
    file('"@cluster/core": minor\n"@cluster/ctl": minor\n', 'New: `pin`.\n\nIt pins.'),
    file("'@cluster/service': minor\n", 'A disk may fail.'),
    file('"@cluster/service": major\n', 'It installs.'),
    file('"@cluster/runtime": minor\n', 'A clock.'),
  ]
  expect(parseChange('# Changesets\n')).toBeUndefined()
  expect(sectionOf('1.2.0', changes)).toBe(`## 1.2.0

- It installs.

### ipfs-cluster-ctl

- New: \`pin\`.

  It pins.

### Peers

- A disk may fail.

### Libraries

- A clock.

### Fixed

- A peer starts.
`)
})
