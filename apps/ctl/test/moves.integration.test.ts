import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const NONE = { pins: 0, bytes: 0 }
const PROGRESS = { bytesLeft: 900e6, bytesPerSecond: 10e6, secondsLeft: 90, isPaused: false }
const IDLE = { copying: NONE, waiting: NONE, bytesLeft: 0, isPaused: false }
const BUSY = { ...IDLE, ...PROGRESS, copying: { pins: 1, bytes: 100e6 }, waiting: { pins: 8, bytes: 800e6 } }
const PAUSED = 'moves are paused: waiting for `ipfs-cluster-ctl moves resume`\n'

async function serve(methods: object) {
  const { api, host } = await startCluster()
  Object.assign(api, methods)
  return (...args: string[]) => runProgram(['-l', host, ...args])
}

it('moves prints the bytes and the time left', async () => {
  const run = await serve({ moves: async () => ({ ...BUSY, limit: 20e6 }) })
  expect((await run('moves')).stdout).toBe(`Copying: 1 pin (100 MB)
Waiting: 8 pins (800 MB)
Rate: 10 MB/s
Time left: 1m30s
Limit: 20 MB/s
Paused: no
`)
  expect(JSON.parse((await run('--enc', 'json', 'moves')).stdout)).toMatchObject({ bytes_left: 900e6, limit: 20e6 })
})

it('moves --watch says what it waits for, and ends when nothing is left', async () => {
  const states = [{ ...BUSY, isPaused: true }, { ...IDLE, surplus: { pins: 1, bytes: 5 } }, IDLE]
  const run = await serve({
    moves: async () => states.shift(),
    replicaHealth: async () => ({ underReplicated: 0, unavailable: 0 }),
  })
  expect(await run('moves', '--watch')).toMatchObject({ code: 0, stderr: PAUSED, stdout: /^Copying: 0 pins/ })
  expect(states).toEqual([])
})

it('moves --watch does not report success while a pin still needs a copy', async () => {
  const run = await serve({
    moves: async () => IDLE,
    replicaHealth: async () => ({ underReplicated: 2, unavailable: 0 }),
  })
  expect(await run('moves', '--watch')).toMatchObject({ code: 4, stderr: expect.stringContaining('2 pins') })
  expect(await run('moves')).toMatchObject({ code: 0 })
})

it('moves --watch does not report success while the only replica of a pin is on a peer that is off', async () => {
  const run = await serve({
    moves: async () => IDLE,
    replicaHealth: async () => ({ underReplicated: 3, unavailable: 3 }),
  })
  expect(await run('moves', '--watch')).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('No reachable peer holds 3 of them'),
  })
})

it('moves pause, resume and limit reach the peer, but an invalid limit does not', async () => {
  const calls: unknown[] = []
  const run = await serve({
    movesPause: async () => void calls.push('pause'),
    movesResume: async () => void calls.push('resume'),
    movesLimit: async (limit: unknown) => void calls.push(limit),
  })
  for (const line of ['pause', 'resume', 'limit 10MB', 'limit 1KiB/s', 'limit off'])
    expect(await run('moves', ...line.split(' '))).toMatchObject({ code: 0, stdout: '' })
  for (const line of ['limit', 'limit 0', 'limit fast', 'pause now', 'paus'])
    expect((await run('moves', ...line.split(' '))).code, line).not.toBe(0)
  expect(calls).toEqual(['pause', 'resume', 10e6, 1_024, undefined])
})

it('a drain and a rebalance say that they wait for the end of a pause', async () => {
  const progress = { bytesLeft: 4e6, isPaused: true }
  const peers = [{ peer: OTHER, pins: 0, planned: 4, bytes: 0, plannedBytes: 4e6 }]
  const rates: unknown[] = []
  const run = await serve({
    async *peerDrain() {
      const counts = { moved: 0, short: 0, why: '', everywhere: 0 }
      yield [{ ...counts, pending: 4, progress }]
      yield [{ ...counts, pending: 0 }]
    },
    async *rebalance({ isDryRun, perSecond }: { isDryRun: boolean; perSecond?: number }) {
      rates.push(perSecond)
      yield [{ moved: 0, left: 4, peers, progress }]
      if (!isDryRun) yield [{ moved: 4, left: 0, peers }]
    },
  })
  expect((await run('peers', 'drain', OTHER)).stderr).toContain(PAUSED)
  expect((await run('rebalance')).stderr).toBe(PAUSED)
  expect((await run('rebalance', '--dry-run')).stdout).toBe(
    `${OTHER} | 0 pins -> 4 | 0 B -> 4.0 MB\n4 pins to move (4.0 MB)\n`,
  )
  expect(rates, 'without --rate, a running rebalance keeps its rate').toEqual([undefined, undefined])
})
