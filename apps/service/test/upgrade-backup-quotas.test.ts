import { type Account, PinKey, type PinRequest, type Quota } from '@cluster/interface'
import { expect, it } from 'vitest'
import { quotaFinding } from '../src/upgrade/backup-quotas.ts'
import { upgradedPeer } from './upgraded-peer.ts'

const BACKUP = { keep: 7, metadata: { [PinKey.savedFrom]: 'laptop:/docs' } }

/** Each account has one request, on a page of its own. */
function clientWith(...rows: readonly (readonly [name: string, quota: Quota, request: Partial<PinRequest>])[]) {
  const client: Parameters<typeof quotaFinding>[0] = {
    accounts: async () => rows.map(([name, quota]) => ({ name, quota }) as Account),
    async requests({ cursor = '0' } = {}) {
      const at = Number(cursor)
      const [account, , request] = rows[at] ?? []
      return { requests: [{ account, ...request } as PinRequest], next: at + 1 < rows.length ? `${at + 1}` : undefined }
    },
  }
  return client
}

it('upgrade-check names the accounts whose backups will keep more versions under a quota', async () => {
  const unaffected = [
    ['free', { rate: 5 }, BACKUP],
    ['site', { bytes: 1 }, { keep: 7, metadata: {} }],
    ['counted', { bytes: 1 }, { ...BACKUP, keep: 3 }],
  ] as const
  expect(await quotaFinding(clientWith(...unaffected))).toBeUndefined()
  const finding = await quotaFinding(
    clientWith(['alice', { bytes: 1 }, BACKUP], ...unaffected, ['bob', { pins: 9 }, BACKUP]),
  )
  expect(JSON.stringify(finding)).toMatch(
    /a quota: alice, bob\. .*finalize-upgrade.*one more.*save --keep 7.*unpin.*pin rm/,
  )
})

it('upgrade-check of a stopped peer warns only if it has accounts', async () => {
  const { write, lines } = upgradedPeer({})
  expect(await lines('quotas')).toEqual([])
  write('raft.accounts')
  expect(await lines('quotas')).toEqual([expect.stringMatching(/^WARN.*the peer is not running/s)])
})
