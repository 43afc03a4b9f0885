import { ClusterError } from '@cluster/interface'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

it('peers drain reports moved and remaining pins, and --undo undrains', async () => {
  const { api, host } = await startCluster()
  const calls: unknown[] = []
  Object.assign(api, {
    async *peerDrain(peer: string, { isForced }: { isForced: boolean }) {
      calls.push([peer, isForced])
      yield [{ moved: 3, pending: 1, short: 0, why: '', everywhere: 1 }]
      yield [{ moved: 3, pending: 0, short: 2, why: 'not enough peers', everywhere: 1 }]
    },
    peerUndrain: async (peer: string) => void calls.push(['undo', peer]),
  })
  const { code, stderr } = await runProgram(['-l', host, 'peers', 'drain', '--force', OTHER])
  expect(code).toBe(0)
  expect(stderr).toBe(
    'reallocated to other peers: 3 pins\nnot moved (allocated to all peers): 1 pin\n' +
      'not moved (no other peer can take them): 2 pins. not enough peers\n',
  )
  expect(await runProgram(['-l', host, 'peers', 'drain', '--undo', OTHER])).toMatchObject({ code: 0, stderr: '' })
  expect(calls).toEqual([
    [OTHER, true],
    ['undo', OTHER],
  ])
})

it('peers maintenance sends the duration and rejects an invalid one', async () => {
  const { api, host } = await startCluster()
  const calls: unknown[] = []
  Object.assign(api, {
    peerMaintenance: async (peer: string, forMs: number) => void calls.push([peer, forMs]),
    adminStates: () => [{ peer: OTHER, isDrained: true, maintenanceUntil: undefined }],
  })
  const run = (...args: string[]) => runProgram(['-l', host, 'peers', ...args])
  expect(await run('maintenance', OTHER, '--for', '1d1h30m')).toMatchObject({ code: 0 })
  expect(await run('maintenance', OTHER, '--undo')).toMatchObject({ code: 0 })
  expect(await run('maintenance', OTHER, '--for', 'soon')).toMatchObject({ code: 1 })
  expect((await run('maintenance', OTHER, '--for', '1000h')).stdout).toContain('not a duration of up to 720h')
  expect(calls).toEqual([
    [OTHER, 91_800_000],
    [OTHER, 0],
  ])
  expect((await run('admin-state')).stdout).toBe(`${OTHER} | drained: it gets no new pins\n`)
})

it('rebalance prints the plan, and moves only without --dry-run', async () => {
  const { api, host } = await startCluster()
  const peers = [{ peer: OTHER, pins: 0, planned: 4, bytes: 0, plannedBytes: 0 }]
  Object.assign(api, {
    async *rebalance({ isDryRun, perSecond }: { isDryRun: boolean; perSecond: number }) {
      yield [{ moved: 0, left: 4, peers }]
      if (!isDryRun) yield [{ moved: perSecond, left: 0, peers }]
    },
  })
  const run = async (...args: string[]) => (await runProgram(['-l', host, 'rebalance', ...args])).stdout
  expect(await run('--dry-run')).toBe(`${OTHER} | 0 pins -> 4 | 0 B\n4 pins to move\n`)
  expect(await run('--rate', '4')).toBe(`${OTHER} | 0 pins -> 4 | 0 B\n4 pins moved\n`)
  expect(await run('--rate', '-1')).toContain('not a number from 1 to 1000')
})

it('rebalance --stop ends a rebalance', async () => {
  const { api, host } = await startCluster()
  let stops = 0
  Object.assign(api, { rebalanceStop: async () => void stops++ })
  expect(await runProgram(['-l', host, 'rebalance', '--stop'])).toMatchObject({ code: 0, stdout: '' })
  expect(stops).toBe(1)
})

it('peers admin-state shows a leaving peer', async () => {
  const { api, host } = await startCluster()
  Object.assign(api, {
    adminStates: () => [{ peer: OTHER, isDrained: true, isLeaving: true, maintenanceUntil: undefined }],
  })
  expect((await runProgram(['-l', host, 'peers', 'admin-state'])).stdout).toBe(
    `${OTHER} | leaving: will be removed from the cluster once other peers hold its pins\n`,
  )
})

it('peers drain --dry-run prints the plan', async () => {
  const { api, host } = await startCluster()
  Object.assign(api, {
    async *peerDrain(_: string, { isDryRun }: { isDryRun: boolean }) {
      if (isDryRun) yield [{ moved: 0, pending: 664, short: 509, why: 'too few peers', everywhere: 0 }]
    },
  })
  expect(await runProgram(['-l', host, 'peers', 'drain', '--dry-run', OTHER])).toMatchObject({
    code: 0,
    stdout: 'would move to other peers: 664 pins\nnot moved (no other peer can take them): 509 pins. too few peers\n',
  })
})

it('log level prints the levels of the peer', async () => {
  const { host } = await startCluster()
  expect(await runProgram(['-l', host, 'log', 'level'])).toMatchObject({ code: 0, stdout: 'debug\n' })
  expect(await runProgram(['-l', host, 'log', 'level', 'info'])).toMatchObject({ code: 0, stdout: 'debug\n' })
})

it.each([
  ['rm', new ClusterError('PEER_NEEDED', { peer: OTHER, pins: 1, cid: 'bafkqaaa', why: '' }), 'add a peer'],
  ['drain', new ClusterError('PEER_NEEDED', { peer: OTHER, pins: 1, cid: 'bafkqaaa', why: '' }), 'add a peer'],
  ['rm', new ClusterError('LAST_REPLICA', { peer: OTHER, pins: 1, cids: ['bafkqaaa'] }), 'start the peer again'],
])('a refused peers %s says how to keep the content (%#)', async (command, refusal, fix) => {
  const { api, host } = await startCluster()
  async function* refuse() {
    yield await Promise.reject(refusal)
  }
  Object.assign(api, { peerRemoval: refuse, peerDrain: refuse })
  const result = await runProgram(['-l', host, 'peers', command, OTHER])
  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining(`Fix: ${fix}`) })
})
