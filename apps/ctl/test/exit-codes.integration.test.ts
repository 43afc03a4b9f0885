import {
  ClusterError,
  type GlobalPinInfo,
  pinOf,
  type RepoGc,
  type RestoredPin,
  replicasIn,
  replicationOf,
  TrackerStatus,
} from '@cluster/interface'
import { describe, expect, it, vi } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

async function start() {
  const { api, host } = await startCluster()
  return { api, run: (...args: string[]) => runProgram(['-l', host, ...args]) }
}

const streamOf = <T>(...items: T[]) =>
  async function* () {
    yield items
  }

describe.each(['pin add', 'status', 'recover'])('%s --wait, while a peer is absent', (command) => {
  it.each([
    [['a', 'b'], 0, /did not wait for unreachable peers: garage/],
    [['a'], 1, /only 1 of 2 replicas exist: garage: unreachable|still in error state/],
  ])('with replicas on %j exits with %i', async (holders, code, text) => {
    const { api, run } = await start()
    await api.pin(pinOf(A))
    const replicas = holders.map((name) => ({ name, state: 'pinned' as const }))
    const replication = replicationOf(-1, [...replicas, { name: 'garage', state: 'unreachable' }])
    const info = await api.status(A)
    vi.spyOn(api, 'status').mockResolvedValue({ ...info, replication })
    expect(await run(...command.split(' '), '--wait', A)).toMatchObject({ code, stderr: expect.stringMatching(text) })
  })
})

it('recover --wait does not wait for a peer whose IPFS is down, if the pin is replicated without it', async () => {
  const { api, run } = await start()
  await api.pin(pinOf(A))
  const { message: error } = new ClusterError('IPFS_UNREACHABLE', { address: 'there', why: 'connection refused' })
  const pinned = await api.status(A)
  const queued = { status: TrackerStatus.pinQueued, error }
  const peerMap = new Map([...pinned.peerMap].map(([id, peer]) => [id, id === OTHER ? { ...peer, ...queued } : peer]))
  const info = { ...pinned, peerMap, replication: replicationOf(1, replicasIn({ peerMap })) }
  for (const method of ['recover', 'status'] as const) vi.spyOn(api, method).mockResolvedValue(info)
  expect(await run('recover', '--wait-timeout', '1ms', A)).toMatchObject({
    code: 0,
    stderr: 'warning: did not wait for unreachable peers: two\n',
  })
})

describe('ipfs gc', () => {
  it.each([
    ['maintenance', 'down', 0],
    ['maintenance', '', 1],
    ['active', 'down', 1],
  ] as const)('that fails on a peer in the state %s with the error "%s" exits with %i', async (state, error, code) => {
    const { api, run } = await start()
    const peer = { peer: OTHER, peername: 'two', version: '', ipfsError: '', dashboards: [], state, error }
    Object.assign(api, { overview: async () => ({ pins: 0, peers: [peer] }) })
    api.garbage = (await api.repoGc()).map((each) => (each.peer === OTHER ? { ...each, error: 'failed' } : each))
    expect(await run('ipfs', 'gc')).toMatchObject({ code, stderr: expect.stringContaining(': two') })
  })

  it.each<Partial<RepoGc>>([{ error: 'disk failed' }, { keys: [{ key: undefined, error: 'disk failed' }] }])(
    'prints all results, and fails if one peer reports %j',
    async (failure) => {
      const { api, run } = await start()
      const [first, second] = await api.repoGc()
      if (!first || !second) expect.unreachable()
      api.garbage = [first, { ...second, ...failure }]
      const { code, stdout, stderr } = await run('ipfs', 'gc')
      expect(stdout).toContain('ERROR: disk failed')
      expect([code, stderr]).toEqual([1, `error collecting garbage: failed on 1 of 2 peers: ${second.peername}\n`])
    },
  )
})

describe('undo', () => {
  const step = (more: Partial<RestoredPin>): RestoredPin => ({
    cid: A,
    name: '',
    change: 'add',
    what: '',
    error: '',
    ...more,
  })

  it.each<Partial<RestoredPin>>([{ change: 'keep', what: 'expired' }, { error: 'no room' }])(
    'fails if a pin is not restored: %j',
    async (more) => {
      const { api, run } = await start()
      Object.assign(api, { undo: streamOf(step({}), step(more)) })
      expect(await run('undo', '0123456789ab')).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('1 pin restored'),
      })
    },
  )

  it('fails if the history is incomplete, and does not suggest that another run would help', async () => {
    const { api, run } = await start()
    async function* undo() {
      yield [step({})]
      throw new ClusterError('HISTORY_INCOMPLETE', { why: 'entries were dropped' })
    }
    Object.assign(api, { undo })
    const { code, stdout, stderr } = await run('undo', '0123456789ab')
    expect([code, stdout]).toEqual([2, expect.stringContaining('entries were dropped')])
    expect(stderr).not.toContain('run the command again')
  })
})

describe('recover CID', () => {
  async function retried(outcome: TrackerStatus) {
    const { api, run } = await start()
    await api.pin(pinOf(A))
    const info = await api.status(A)
    const withStatus = (status: TrackerStatus): GlobalPinInfo => ({
      ...info,
      peerMap: new Map([...info.peerMap].map(([peer, each]) => [peer, { ...each, status }])),
    })
    vi.spyOn(api, 'recover').mockResolvedValue(withStatus(TrackerStatus.pinQueued))
    vi.spyOn(api, 'status').mockResolvedValue(withStatus(outcome))
    return run
  }

  it.each([
    [TrackerStatus.pinned, 'PINNED', 0],
    [TrackerStatus.pinError, 'PIN_ERROR', 1],
  ])('with --wait, prints the outcome of the retry, %i: %s', async (outcome, word, code) => {
    const run = await retried(outcome)
    expect(await run('recover', '--wait', A)).toMatchObject({ code, stdout: expect.stringContaining(word) })
  })

  it('waits with --wait-timeout alone, where 0 is no limit', async () => {
    const [endless, failing] = [await retried(TrackerStatus.pinning), await retried(TrackerStatus.pinError)]
    expect((await endless('recover', '--wait-timeout', '1ms', A)).code).toBe(62)
    expect((await failing('recover', '--wait-timeout', '0', A)).code).toBe(1)
  })

  it.each([[[]], [['--no-wait']], [['--no-wait', '--wait-timeout', '1m']]])(
    'returns once the retry is queued, with the flags %j',
    async (flags) => {
      const run = await retried(TrackerStatus.pinError)
      expect(await run('recover', ...flags, A)).toMatchObject({ code: 0, stdout: expect.stringContaining('QUEUED') })
    },
  )

  it('warns that --wait-timeout does not wait without a CID', async () => {
    const { run } = await start()
    expect((await run('recover', '--wait-timeout', '1m')).stderr).toContain('--wait-timeout is ignored')
  })

  it('refuses --wait without a CID', async () => {
    const { run } = await start()
    expect(await run('recover', '--wait')).toMatchObject({ code: 1, stderr: expect.stringContaining('needs a CID') })
  })
})

it('rebalance fails if a move was reverted', async () => {
  const { api, run } = await start()
  Object.assign(api, { rebalance: streamOf({ moved: 4, left: 0, reverted: 1, peers: [] }) })
  expect(await run('rebalance')).toMatchObject({
    code: 1,
    stdout: '4 pins moved\n',
    stderr: expect.stringContaining('1 pin could not be moved'),
  })
})

it.each(['drain', 'rm'])('peers %s warns about content that only that peer keeps for undo', async (command) => {
  const { api, run } = await start()
  const keptForUndo = { count: 1, examples: [{ cid: A, name: '', why: 'kept for undo' }] }
  const last = { moved: 0, pending: 0, short: 0, why: '', everywhere: 0, isRemoved: true, keptForUndo }
  Object.assign(api, { peerDrain: streamOf(last), peerRemoval: streamOf(last) })
  const { code, stderr } = await run('peers', command, OTHER)
  expect([code, stderr]).toEqual([
    0,
    expect.stringMatching(new RegExp(`WARNING: no other peer keeps.*\n.*${A}: kept for undo`)),
  ])
})

it.each([true, false])('a write succeeds, and warns only if the peer is untrusted: %s', async (isDistrusted) => {
  const { api, run } = await start()
  Object.assign(api, { isDistrusted })
  const { code, stderr } = await run('pin', 'add', '--no-status', A)
  expect([code, stderr.includes('its writes reach nobody')]).toEqual([0, isDistrusted])
})
