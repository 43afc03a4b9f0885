import { ClusterError, type Invitation, type InviteOptions } from '@cluster/interface'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const ID = '0123456789abcdef'
const USED: Invitation = { id: ID, peer: OTHER, state: 'used', expiresAt: Date.UTC(2030, 0), uses: 1, usedBy: ['new'] }

async function start() {
  const { api, host } = await startCluster()
  const calls: InviteOptions[] = []
  Object.assign(api, {
    async invite(options: InviteOptions) {
      calls.push(options)
      return { ...USED, token: 'join1_abc', addresses: options.addresses ?? ['/ip4/127.0.0.1/tcp/9096'] }
    },
    invitations: async () => ({ invitations: [USED], unreachable: ['down'] }),
    async revokeInvitation(id: string) {
      if (id === ID) return { ...USED, state: 'revoked' }
      throw new ClusterError('REVOCATION_UNCONFIRMED', { id, peers: ['down'] })
    },
  })
  return { calls, invite: (...words: string[]) => runProgram(['-l', host, '--debug', 'peers', 'invite', ...words]) }
}

it('prints only the command on stdout, keeps the token out of the debug log, and warns about loopback', async () => {
  const { invite, calls } = await start()
  const { code, stdout, stderr } = await invite()
  expect([code, stdout]).toEqual([0, 'ipfs-cluster-service init --join join1_abc\n'])
  expect(stderr).toContain(`--revoke ${ID}`)
  expect(stderr).toContain('only loopback addresses')
  expect(stderr).not.toContain('join1_abc')
  expect((await invite('--ttl', '2h', '--uses', '30', '--address', '/dns4/a/tcp/1')).stderr).not.toContain('loopback')
  expect(calls.at(-1)).toMatchObject({ ttlMs: 7_200_000, uses: 30, addresses: ['/dns4/a/tcp/1'] })
})

it('lists and revokes, and says what it could not do', async () => {
  const { invite } = await start()
  expect(await invite('--list')).toMatchObject({
    stdout: `${ID} | USED | expiry: 2030-01-01T00:00:00Z | uses: 1 of 1 | created by ${OTHER}\n  > used by new\n`,
    stderr: expect.stringContaining('unreachable peers are missing: down'),
  })
  expect(await invite('--revoke', ID)).toMatchObject({ code: 0, stderr: expect.stringContaining('rotate the secret') })
  expect(await invite('--revoke', 'f'.repeat(16))).toMatchObject({
    code: 2,
    stdout: expect.stringContaining('may still be valid'),
  })
})

it('creates no token after a mistake', async () => {
  const { invite, calls } = await start()
  const mistakes = [['--revoke', ''], ['--revoke', 'join1_abc'], ['--list', '--uses', '2'], ['--ttl', '2'], ['ls']]
  for (const words of mistakes) {
    const { code, stderr } = await invite(...words)
    expect(code, words.join(' ')).not.toBe(0)
    expect(stderr).not.toContain('join1_abc')
  }
  expect(calls).toEqual([])
})
