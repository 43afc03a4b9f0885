import { parseCommand, UPGRADE_REQUEST } from '@cluster/accounts'
import { VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { encodeAccountCommand } from '../../src/log/account-command.ts'
import { AccountSupport, type AccountSupportDeps } from '../../src/session/account-support.ts'

/** The name of each peer says what it runs. */
function leaderOf(
  members: readonly string[],
  { isInUse = false, log = [] as readonly Uint8Array[], prepared = [] as string[] } = {},
) {
  const configuration = { servers: ['self', ...members].map((id) => ({ id })) }
  const raft = {
    id: 'self',
    appliedIndex: 0,
    status: () => ({ configuration, committedConfiguration: configuration }),
    entriesAfter: () => log.map((data) => ({ data })),
  }
  return new AccountSupport({
    raft,
    state: { rows: { get: (key: string) => (isInUse && key === 'on' ? 'true' : undefined) } },
    remote: {
      accountSupport: async (peer: string) =>
        peer === 'down' ? Promise.reject(new Error('no reply')) : peer === 'latest' ? 'supported' : peer,
      accountsVersion: async (peer: string) => (peer === 'latest' ? 2 : 1),
    },
    prepareAccountsUpgrade: async (peer: string) => prepared.push(peer),
    clock: new VirtualClock(),
  } as unknown as AccountSupportDeps)
}

it('refuses the first command, and names each member that could not apply it', async () => {
  const propose = vi.fn()
  await expect(leaderOf(['supported', 'go', 'earlier']).proposing([], propose, {})).rejects.toThrow(
    'go is a Go peer; earlier runs an earlier release',
  )
  expect(propose).not.toHaveBeenCalled()
})

it('refuses the first account while a member is down, even after named pins', async () => {
  const leader = leaderOf(['down'], { isInUse: true })
  const propose = vi.fn()
  await expect(leader.proposing(['{"type":"account"}'], propose, {})).rejects.toThrow('down cannot be asked')
  await leader.proposing(['{"type":"put"}'], propose, {})
  expect(propose).toHaveBeenCalledOnce()
})

it.each([
  ['applied', { isInUse: true }],
  ['only in the log', { log: [encodeAccountCommand('{}')] }],
])('refuses a peer that could not apply a command that is %s', async (_, state) => {
  const admit = vi.fn()
  await expect(leaderOf([], state).admitting('go', admit, {})).rejects.toMatchObject({ code: 'ACCOUNTS_UNSUPPORTED' })
  await leaderOf([], state).admitting('supported', admit, {})
  expect(admit).toHaveBeenCalledOnce()
})

it('lets only the earlier of a first command and the join of a Go peer succeed', async () => {
  const never = () => new Promise<void>(() => {})
  const joining = leaderOf([])
  void joining.admitting('go', never, {})
  await expect(joining.proposing([], never, {})).rejects.toThrow('is a Go peer')
  const starting = leaderOf([])
  void starting.proposing([], never, {})
  await expect(starting.admitting('go', never, {})).rejects.toThrow('is a Go peer')
})

it('prepares no member for version 2 until all support it, and then admits no earlier release', async () => {
  const prepared: string[] = []
  const propose = async (commands: readonly string[]) => commands.map(encodeAccountCommand)
  const upgrade = (...members: string[]) => leaderOf(members, { prepared }).proposing([UPGRADE_REQUEST], propose, {})
  await expect(upgrade('latest', 'supported')).rejects.toThrow('supported runs an earlier release')
  expect(prepared).toEqual([])
  const log = await upgrade('latest')
  expect(prepared).toEqual(['self', 'latest'])
  await expect(leaderOf([], { log }).admitting('supported', vi.fn(), {})).rejects.toThrow('uses version 2')
})

it('a request to upgrade is no valid command, so it changes nothing if an earlier leader commits it', () => {
  expect(() => parseCommand(JSON.parse(UPGRADE_REQUEST))).toThrow()
})
