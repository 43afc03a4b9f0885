import type { PinRequest } from '@cluster/interface'
import { expect, it } from 'vitest'
import { versionsFinding } from '../src/upgrade/kept-versions.ts'

const clientWith = (...keeps: (number | undefined)[]): Parameters<typeof versionsFinding>[0] => ({
  requests: async () => ({ requests: keeps.map((keep) => ({ keep }) as PinRequest), next: undefined }),
})

it('upgrade-check says that a lower --keep needs --yes, if a name keeps several versions', async () => {
  expect(await versionsFinding(clientWith(undefined, 1))).toBeUndefined()
  expect(await versionsFinding(clientWith(1, 3))).toMatchObject({
    level: 'WARN',
    fix: expect.stringContaining('--yes'),
  })
})
