import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

// No type can forbid these uses: the released types let any string index the metadata, and `PinKey` holds strings.

const ROOT = join(import.meta.dirname, '..')
const sources = globSync('{packages,apps}/*/src/**/*.{ts,tsx}', { cwd: ROOT }).sort()

function usersOutsideInterface(pattern: RegExp): string[] {
  const users = sources.filter((file) => pattern.test(readFileSync(join(ROOT, file), 'utf8')))
  expect(users).toContain('packages/interface/src/pin-kinds.ts')
  return users.filter((file) => !file.startsWith('packages/interface/'))
}

it('only the package interface decodes reserved metadata keys', () => {
  expect(usersOutsideInterface(/\w\[PinKey\.\w+\](?! = )|PinKey\.\w+ in /)).toEqual([])
})

it('only an import and the index look for the key of requests', () => {
  expect(usersOutsideInterface(/\bPinKey\.requestedBy\b/)).toEqual([
    'packages/consensus-raft/src/log/import-records.ts',
    'packages/pinset/src/index-keys.ts',
  ])
})

it('the use cases of claims see fields, and only the stores encode them as keys', () => {
  // An error message may name a key.
  const users = usersOutsideInterface(/(?<!\$\{)\bPinKey\.\w+/)
  expect(users.filter((file) => /\/(src\/claims|account-service)\//.test(file))).toEqual([
    'packages/account-service/src/backup-marks.ts',
    'packages/account-service/src/following.ts',
    'packages/account-service/src/retention.ts',
    'packages/core/src/claims/published.ts',
    'packages/core/src/claims/record-pins.ts',
    'packages/peer-kit/src/claims/claim.ts',
    'packages/peer-kit/src/claims/names.ts',
  ])
})
