import { type BlockedPins, ClusterError } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const blocked = (why: string): BlockedPins => ({ count: 1, examples: [{ cid: CID, name: 'big', why }] })
/** The running command's stderr so far. */
const stderrSoFar = () =>
  vi
    .mocked(process.stderr.write)
    .mock.calls.map(([text]) => text)
    .join('')

const NOTHING = { moved: 0, pending: 0, short: 0, why: '', everywhere: 0, left: 0, peers: [] }
/**
 * These fixtures combine the progress fields of a removal, a drain and a rebalance, so all three commands can use them.
 */
const WAITING = { ...NOTHING, isRemoved: false, pending: 1, left: 1 }
const DONE = { ...NOTHING, isRemoved: true, moved: 1 }

describe.each([
  ['peerRemoval', ['peers', 'rm', OTHER]],
  ['peerDrain', ['peers', 'drain', OTHER]],
  ['rebalance', ['rebalance']],
])('watching %s', (method, args) => {
  type Cluster = Awaited<ReturnType<typeof startCluster>>
  const watching = async (progress: (cluster: Cluster) => AsyncIterable<readonly object[]>) => {
    const cluster = await startCluster()
    Object.assign(cluster.api, { [method]: () => progress(cluster) })
    return runProgram(['-l', cluster.host, ...args])
  }

  it('prints stuck pins immediately and on change, without a terminal, and keeps waiting', async () => {
    const { code, stderr } = await watching(async function* ({ clock }) {
      yield [{ ...WAITING, stuck: blocked('no room') }]
      await eventually(() => expect(stderrSoFar()).toContain(`1 pin cannot move\n    - ${CID} | big: no room\n`))
      await clock.advance(48 * 3_600_000)
      yield [{ ...WAITING, stuck: blocked('no room') }]
      yield [{ ...WAITING, stuck: blocked('no source') }]
      yield [DONE]
    })
    expect(code).toBe(0)
    expect(stderr.match(/no room|no source/g)).toEqual(['no room', 'no source'])
  })

  it('prints the cause and the fix of a stall once, and does not repeat the reason of a stuck pin', async () => {
    const paused = { ...WAITING, stall: { cause: 'moves are paused', fix: 'Resume.' }, waitingFor: 'moves are paused' }
    const { stderr } = await watching(async function* () {
      yield [paused, paused]
      yield [{ ...WAITING, stuck: blocked('no room'), stall: { cause: 'no room', fix: 'Add a peer.' } }]
      yield [DONE]
    })
    expect(stderr).toContain(
      `stalled: moves are paused\nFix: Resume.\nstuck: 1 pin cannot move\n    - ${CID} | big: no room\nFix: Add a peer.\n`,
    )
    expect(stderr.match(/paused/g)).toHaveLength(1)
  })

  it.each([[[]], [[WAITING]]])('fails if the stream ends before its final item (%#)', async (items) => {
    const { code, stderr } = await watching(async function* () {
      yield items
    })
    expect(code).toBe(1)
    expect(stderr).toContain('run the command again')
  })

  it('fails if the peer stops, and says that the operation may continue', async () => {
    const { code, stdout } = await watching(async function* () {
      yield [WAITING]
      throw new ClusterError('STOPPED', {})
    })
    expect(code).toBe(2)
    expect(stdout).toContain('run the command again')
  })

  it('fails if the connection is cut', async () => {
    const { code, stdout } = await watching(async function* ({ clock, stop }) {
      yield [{ ...WAITING, stuck: blocked('no room') }]
      await eventually(() => expect(stderrSoFar()).toContain('no room'))
      const stopped = stop()
      await clock.advance(60_000)
      await stopped
    })
    expect(code).toBe(1)
    expect(stdout).toContain('run the command again')
  })
})

it('peers rm does not advise --force for a removal that does not wait for the pins', async () => {
  const { api, host } = await startCluster()
  Object.assign(api, {
    async *peerRemoval() {
      yield [{ ...WAITING, stuck: blocked('no room'), lastReplicas: { count: 0, examples: [] } }]
      yield [DONE]
    },
  })
  const { code, stderr } = await runProgram(['-l', host, 'peers', 'rm', OTHER])
  expect([code, stderr]).toEqual([0, expect.not.stringMatching(/stuck|--force/)])
})

it('peers rm warns about last replicas before the removal, and reports what it is waiting for', async () => {
  const { api, host } = await startCluster()
  const lastReplicas = blocked('only this peer holds it')
  Object.assign(api, {
    async *peerRemoval() {
      yield [{ ...WAITING, lastReplicas }]
      await eventually(() => expect(stderrSoFar()).toContain('last replica'))
      yield [{ ...WAITING, lastReplicas, stall: { cause: 'no quorum', fix: 'Start a peer.' } }]
      yield [{ ...DONE, moved: 0, lastReplicas }]
    },
  })
  expect(await runProgram(['-l', host, 'peers', 'rm', '--force', OTHER])).toMatchObject({
    code: 0,
    stderr:
      'WARNING: 1 pin may lose its last replica: no other peer has confirmed that it holds a replica\n' +
      `    - ${CID} | big: only this peer holds it\nstalled: no quorum\nFix: Start a peer.\n`,
  })
})
