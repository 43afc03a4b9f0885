import { ClusterError, type PeerId } from '@cluster/interface'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { MembershipPoller } from '../../src/membership/poller.ts'
import { infoOf } from '../start/peer-info.ts'
import { idsOf, statusOf } from './peersets.ts'

const HUNDRED = ['x', ...Array.from({ length: 99 }, (_, i) => `peer ${i}`)]

/** The poller of the peer `x`, which has no leader. `running` has the peerset of each peer that answers. */
function setUp(members: readonly PeerId[], running: Record<PeerId, string> = {}) {
  const [clock, logger, stop] = [new VirtualClock(), new MemoryLogger(), new AbortController()]
  onTestFinished(() => stop.abort())
  const peersetOf = (peer: PeerId): string => {
    if (running[peer] === undefined) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
    return running[peer]
  }
  const id = vi.fn(async (peer: PeerId) => infoOf(peer, idsOf(peersetOf(peer))))
  const ask = vi.fn(async (peer: PeerId) => ({ status: statusOf(peersetOf(peer)), supportsLogStatus: true }))
  const comparePinset = () => Promise.reject(new ClusterError('RPC_NOT_AUTHORIZED', { method: 'ComparePinset' }))
  const remote = { id, comparePinset, clusterId: async () => 'one' }
  const isConnected = vi.fn(() => true)
  const poller = new MembershipPoller({ self: 'x', remote, logStatuses: { ask }, isConnected, clock, logger })
  const local = { peers: () => members, leader: vi.fn<() => PeerId | undefined>(), until: async () => true }
  const own = { self: 'x', members, pinset: { index: 7, digest: 'ours' } }
  const asked = () => id.mock.calls.map(([peer]) => peer)
  return { poller, local, own, signal: stop.signal, clock, logger, id, ask, isConnected, asked }
}

test('a start waits for a slow member that connects between two polls', async () => {
  const { poller, local, signal, id, isConnected } = setUp(idsOf('ax'))
  const answer = Promise.withResolvers<void>()
  id.mockReturnValue(answer.promise.then(() => infoOf('a', ['a'])))
  isConnected.mockReturnValueOnce(false)
  const { settled, mismatch } = poller.comparePeersets(local, signal)
  expect(await Promise.race([settled(), settle().then(() => 'waits')])).toBe('waits')
  answer.resolve()
  expect(await Promise.race([settled(), mismatch])).toMatchObject({ difference: { peer: 'a', onlyHere: ['x'] } })
})

test('a start asks a few members of a large cluster at a time, and each until it has answered', async () => {
  const { poller, local, signal, clock, id, asked } = setUp(HUNDRED)
  id.mockImplementation(async (peer) => infoOf(peer, HUNDRED)).mockResolvedValueOnce(infoOf('starting', []))
  poller.comparePeersets(local, signal)
  expect(asked()).toHaveLength(8)
  await clock.advance(10_000)
  expect(asked().sort()).toEqual([...HUNDRED.slice(1), asked()[0]].sort())
})

test.each<[boolean, string, Record<PeerId, string>]>([
  [true, 'its non-voters have become the voters', { a: 'AbCD', b: 'ABXcd', c: 'AbCD' }],
  [false, 'a non-voter lists it', { a: 'ABC', c: 'abcDEX' }],
  [false, 'a voter that only its own log knows lists it', { a: 'ABC', e: 'abcDEX' }],
])('a removal is %s after a second poll of more peers, if %s', async (isRemoved, _, running) => {
  const { poller, own, signal, asked } = setUp(idsOf('abcdx'), running)
  const claim = { peer: 'a', peerset: idsOf(running.a ?? ''), others: ['e'] }
  expect(await poller.confirm({ ...own, nonVoters: idsOf('cd') }, claim, signal)).toBe(isRemoved)
  expect(asked().slice(0, 3)).toEqual(idsOf('aba'))
})

test('a member of another cluster is not believed, and nobody else is asked', async () => {
  const { poller, local, own, signal, asked } = setUp(idsOf('ax'), { a: 'A' })
  const mismatch = await poller.comparePeersets(local, signal).mismatch
  expect(await poller.isRemoval(mismatch, { ...own, clusterId: 'two' }, signal)).toBe(false)
  expect(asked()).toEqual(['a'])
})

test.for([
  { members: idsOf('abx'), ms: 5_000, calls: 2 },
  { members: HUNDRED, ms: 50_000, calls: 16 },
])('without a leader, a peer asks $calls members for their peerset every $ms ms', async ({ members, ms, calls }) => {
  const { poller, local, own, signal, clock, asked } = setUp(members)
  poller.whenRemoved(local, () => own, signal).catch(() => undefined)
  for (const round of [0, 1]) {
    await settle()
    await clock.advance(ms - 1)
    expect(asked()).toHaveLength(round * calls)
    await clock.advance(1)
    expect(asked()).toHaveLength((round + 1) * calls)
  }
})

test('a peer that was not notified of its removal waits until a majority confirms it', async () => {
  const running: Record<PeerId, string> = { a: 'AB' }
  const { poller, local, own, signal, clock, logger } = setUp(idsOf('abx'), running)
  const onRemoved = vi.fn()
  void poller.whenRemoved(local, () => own, signal).then(onRemoved)
  await settle()
  await clock.advance(6_000)
  expect(logger.lines.filter(({ text }) => text.startsWith('waiting for a majority'))).toHaveLength(1)
  expect(onRemoved).not.toHaveBeenCalled()
  running.b = 'AB'
  await clock.advance(500)
  expect(onRemoved).toHaveBeenCalled()
})

test.each([
  ['AB', 1],
  ['', 0],
])('a removal in the own log is confirmed only by voters that report a peerset: "%s"', async (b, times) => {
  const confirmRemoved = vi.fn()
  const { poller } = setUp([], { a: 'AB', b })
  const watch = poller.watchSuccessors({ successors: () => idsOf('ab'), confirmRemoved }, 5_000)
  await watch.start()
  await settle()
  await watch.stop()
  expect(confirmRemoved).toHaveBeenCalledTimes(times)
})

test('advice is logged once, and again after a minute; a peer with a leader asks nothing', async () => {
  const { poller, local, signal, clock, logger, ask } = setUp(idsOf('abx'))
  ask.mockResolvedValue({ status: statusOf('ABX', 'lost'), supportsLogStatus: true })
  poller.watchQuorum(local, () => statusOf('ABX'), signal)
  const errorsAfter = (ms: number) =>
    clock.advance(ms).then(() => logger.lines.filter(({ level }) => level === 'error'))
  expect(await errorsAfter(6_000)).toHaveLength(1)
  expect(await errorsAfter(30_000)).toHaveLength(1)
  expect(await errorsAfter(40_000)).toHaveLength(2)
  local.leader.mockReturnValue('a')
  ask.mockClear()
  expect(await errorsAfter(120_000)).toHaveLength(2)
  expect(ask).not.toHaveBeenCalled()
})
