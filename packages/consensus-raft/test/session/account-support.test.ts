import { encodeSwitchRequest, parseCommand } from '@cluster/accounts'
import { ClusterError } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { encodeAccountCommand } from '../../src/log/account-command.ts'
import { AccountSupport, type AccountSupportDeps } from '../../src/session/account-support.ts'

const UPGRADE_REQUEST = encodeSwitchRequest({ type: 'upgrade', version: 3 })
const FINALIZE_REQUEST = encodeSwitchRequest({ type: 'finalize', version: 3 })

/** The name of each peer says what it runs. `down` has a record of the latest release, and `unknown` has none. */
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
  const reach = async (peer: string) => {
    if (peer === 'down') throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
  }
  const isLatest = (peer: string) => peer === 'latest' || peer === 'down'
  return new AccountSupport({
    raft,
    state: { rows: { get: (key: string) => (isInUse && key === 'on' ? 'true' : undefined) } },
    remote: {
      accountsVersion: async (peer: string) =>
        peer === 'unknown' ? Promise.reject(new Error('no reply')) : isLatest(peer) ? 3 : peer === 'go' ? 0 : 2,
      clusterId: reach,
    },
    requireCredentials: reach,
    prepareAccountsUpgrade: (peer: string) => reach(peer).then(() => prepared.push(peer)),
    clock: new VirtualClock(),
  } as unknown as AccountSupportDeps)
}

it('refuses the first command, and names each member that could not apply it', async () => {
  const propose = vi.fn()
  await expect(leaderOf(['1.3.0', 'go']).proposing([], propose, {})).rejects.toThrow(/: go is a Go peer$/)
  expect(propose).not.toHaveBeenCalled()
})

it('refuses the first command if the release of a member is unknown', async () => {
  const propose = vi.fn()
  await expect(leaderOf(['unknown', 'down']).proposing([], propose, {})).rejects.toMatchObject({
    code: 'RELEASE_UNKNOWN',
    data: { peers: ['unknown'] },
  })
  expect(propose).not.toHaveBeenCalled()
})

it.each(['{"type":"put"}', '{"type":"account"}', UPGRADE_REQUEST])(
  'proposes %s while a member is down',
  async (text) => {
    const propose = vi.fn()
    await leaderOf(['down', 'latest']).proposing([text], propose, {})
    expect(propose).toHaveBeenCalledOnce()
  },
)

it('finalize-upgrade prepares no member while one is down', async () => {
  const prepared: string[] = []
  const finalizing = leaderOf(['down', 'latest'], { prepared }).proposing([FINALIZE_REQUEST], vi.fn(), {})
  await expect(finalizing).rejects.toThrow('down cannot be asked')
  expect(prepared).toEqual([])
})

it.each([
  ['applied', { isInUse: true }],
  ['only in the log', { log: [encodeAccountCommand('{}')] }],
])('refuses a peer that could not apply a command that is %s', async (_, state) => {
  const admit = vi.fn()
  await expect(leaderOf([], state).admitting('go', admit, {})).rejects.toMatchObject({ code: 'ACCOUNTS_UNSUPPORTED' })
  await leaderOf([], state).admitting('1.3.0', admit, {})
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

it('prepares no member for version 3 until all support it, and then admits no earlier release', async () => {
  const [version, old] = [3, '1.3.0']
  const prepared: string[] = []
  const propose = async (commands: readonly string[]) => commands.map(encodeAccountCommand)
  const request = encodeSwitchRequest({ type: 'upgrade', version })
  const upgrade = (...members: string[]) => leaderOf(members, { prepared }).proposing([request], propose, {})
  await expect(upgrade('latest', old)).rejects.toThrow(`${old} runs an earlier release`)
  expect(prepared).toEqual([])
  const log = await upgrade('latest')
  expect(prepared).toEqual(['self', 'latest'])
  await expect(leaderOf([], { log }).admitting(old, vi.fn(), {})).rejects.toThrow(`uses version ${version}`)
})

it.each(['upgrade', 'finalize'] as const)(
  'the request `%s` without a version, as 2.0.0 sends it, leads to version 2',
  async (type) => {
    const request = `{"type":"${type}"}`
    const commands = await leaderOf(['latest']).proposing([request], async (each) => each, {})
    expect(commands).toEqual(['{"type":"version","version":2}'])
    const admit = vi.fn()
    await leaderOf([], { log: commands.map(encodeAccountCommand) }).admitting('1.3.0', admit, {})
    expect(admit).toHaveBeenCalledOnce()
  },
)

it('a request to upgrade is no valid command, so it changes nothing if an earlier leader commits it', () => {
  expect(() => parseCommand(JSON.parse(UPGRADE_REQUEST))).toThrow()
})
