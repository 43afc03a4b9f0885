import { type PeerPinStatus, pinOf, TrackerStatus } from '@cluster/interface'
import { FakeClusterApi, fakePeer, settle, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { replacePin } from '../src/proxy/pin-update.ts'

const OLD = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const NEW = 'QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu'
const IDS = ['one', 'two', 'three']

const SECOND = 1_000_000_000n

/**
 * Sets up three peers that report scripted statuses for the new pin. The old pin is allocated to the first `replicas`
 * peers, or to all peers if `replicas` is -1.
 */
const start = (replicas = -1) => {
  const clock = new VirtualClock()
  const api = new FakeClusterApi({ clock })
  api.members = IDS.map((id) => fakePeer(id, id))
  const factors = { replicationFactorMin: replicas, replicationFactorMax: replicas }
  const now = () => BigInt(clock.now()) * 1_000_000n
  api.pinset.set(OLD, {
    ...pinOf(OLD, factors),
    allocations: replicas < 0 ? [] : IDS.slice(0, replicas),
    timestamp: now(),
  })
  const say = (...statuses: TrackerStatus[]) => {
    const reported = statuses.map((status, i): [string, PeerPinStatus] => [
      IDS[i] ?? '',
      {
        peername: IDS[i] ?? '',
        ipfsPeerId: undefined,
        ipfsPeerAddresses: [],
        status,
        timestamp: now() + SECOND,
        error: status === TrackerStatus.pinError ? 'nobody has it' : '',
        attemptCount: 1,
        priorityPin: false,
      },
    ])
    api.statuses.set(NEW, new Map(reported))
  }
  const control = new AbortController()
  const replace = async () => {
    const outcome = { text: '' }
    replacePin({ api, clock, limit: {} }, OLD, `/ipfs/${NEW}`, control.signal).then(
      () => {
        outcome.text = 'done'
      },
      (err: Error) => {
        outcome.text = err.message
      },
    )
    await settle()
    return outcome
  }
  return { api, clock, say, replace, leave: () => control.abort() }
}

const { pinned, pinning, pinError, clusterError, remote, unpinned } = TrackerStatus

test.each([
  ['on every peer', -1, [pinned, pinned, pinning], [pinned, pinned, pinned]],
  ['on every reachable peer', -1, [pinned, pinning, clusterError], [pinned, pinned, clusterError]],
  ['on two peers', 2, [pinned, pinning, remote], [pinned, pinned, remote]],
])('the old version stays until the new one is pinned %s', async (_, replicas, before, after) => {
  const { api, clock, say, replace } = start(replicas)
  say(...before)
  const outcome = await replace()
  await clock.advance(3_600_000)
  expect(outcome.text).toBe('')
  expect([...api.pinset.keys()]).toEqual([OLD, NEW])
  say(...after)
  await clock.advance(1_000)
  expect(outcome.text).toBe('done')
  expect([...api.pinset.keys()]).toEqual([NEW])
})

test.each([
  ['fails', [pinned, pinError, pinned], 'two: nobody has it'],
  ['is unpinned', [unpinned, unpinned, unpinned], 'one: unpinned; two: unpinned; three: unpinned'],
])('the old version stays when the new one %s, and the error says why', async (_, statuses, why) => {
  const { api, clock, say, replace } = start()
  say(...statuses)
  const outcome = await replace()
  await clock.advance(10_000)
  expect(outcome.text).toBe(`${NEW} could not be pinned, and ${OLD} stays pinned: ${why}`)
  expect(api.pinset.has(OLD)).toBe(true)
})

test('ignores a stale status from an earlier pin of the new version', async () => {
  const { api, clock, say, replace } = start()
  say(pinned, pinned, pinned)
  await clock.advance(10_000)
  const old = api.pinset.get(OLD)
  if (old !== undefined) api.pinset.set(OLD, { ...old, timestamp: BigInt(clock.now()) * 1_000_000n })
  const outcome = await replace()
  await clock.advance(2_000)
  expect(outcome.text).toBe('')
  say(pinned, pinned, pinned)
  await clock.advance(1_000)
  expect(outcome.text).toBe('done')
})

test('both versions stay if the client disconnects', async () => {
  const { api, clock, say, replace, leave } = start()
  say(pinning, pinning, pinning)
  const outcome = await replace()
  leave()
  await clock.advance(1_000)
  expect(outcome.text).toMatch('aborted')
  say(pinned, pinned, pinned)
  await clock.advance(10_000)
  expect([...api.pinset.keys()]).toEqual([OLD, NEW])
})
