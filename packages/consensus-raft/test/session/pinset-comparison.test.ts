import type { PinsetPoint } from '@cluster/interface'
import { type PeerId, type PinsetDivergence, pinOf } from '@cluster/interface'
import { memoryStores } from '@cluster/pinset'
import type { Entry } from '@cluster/raft'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { PinsetComparison } from '../../src/session/pinset-comparison.ts'
import { cidOf, pinEntry } from '../commands.ts'

const MINUTE = 60_000

interface Peer {
  readonly state: PinState
  readonly logger: MemoryLogger
  readonly comparison: PinsetComparison
}

/** Peers that compare their pinsets, each with its own log. */
class Peers {
  readonly clock = new VirtualClock()
  readonly all = new Map<PeerId, Peer>()
  /** Each peer's view of the peerset. */
  readonly members = new Map<PeerId, readonly PeerId[]>()
  readonly nonVoters = new Set<PeerId>()
  readonly offline = new Set<PeerId>()
  readonly clusterIds = new Map<PeerId, string>()
  readonly diverged = new Map<PeerId, PinsetDivergence>()
  asked = 0

  static async start(...ids: PeerId[]): Promise<Peers> {
    const peers = new Peers()
    for (const id of ids) peers.members.set(id, ids)
    for (const id of ids) await peers.#add(id)
    onTestFinished(async () => {
      for (const { comparison, state } of peers.all.values()) {
        await comparison.stop()
        await state.close()
      }
    })
    return peers
  }

  async #add(self: PeerId): Promise<void> {
    const logger = new MemoryLogger()
    const state = await PinState.open({ stores: memoryStores(), clock: this.clock, logger })
    const comparison = new PinsetComparison({
      self,
      members: () => this.members.get(self) ?? [],
      voters: () => (this.members.get(self) ?? []).filter((peer) => !this.nonVoters.has(peer)),
      raft: { status: () => ({ term: 1, lastTerm: 1, leader: undefined, group: this.clusterIds.get(self) }) },
      remote: {
        comparePinset: async (to: PeerId, ours: PinsetPoint) => {
          this.asked++
          if (this.offline.has(to)) throw new Error('away')
          return this.at(to).comparison.answer(self, ours)
        },
      },
      state,
      clock: this.clock,
      logger,
    })
    comparison.onDiverged((found) => this.diverged.set(self, found))
    this.all.set(self, { state, logger, comparison })
  }

  at(id: PeerId): Peer {
    const peer = this.all.get(id)
    if (peer === undefined) throw new Error(`no peer ${id}`)
    return peer
  }

  /** Appends the same pins to the logs of the given peers. */
  async write(to: readonly PeerId[], ...numbers: readonly number[]): Promise<void> {
    for (const id of to) {
      const { state } = this.at(id)
      const first = state.appliedIndex() + 1
      const entries: Entry[] = numbers.map((n, i) => pinEntry(first + i, pinOf(cidOf(n))))
      await state.apply(entries)
    }
  }

  async look(): Promise<void> {
    for (const { comparison } of this.all.values()) await comparison.start()
    await settle()
  }

  differing(): Record<PeerId, string> {
    return Object.fromEntries(
      [...this.all].map(([id, { comparison }]) => [
        id,
        comparison.differences.map(({ peer, index }) => `${peer}@${index}`).join(),
      ]),
    )
  }
}

const errorsOf = ({ logger }: Peer): string[] =>
  logger.lines.filter(({ level }) => level === 'error').map(({ text }) => text)

it('peers with the same log agree, regardless of how much of it they have applied', async () => {
  const peers = await Peers.start('a', 'b', 'c')
  await peers.write(['a', 'b', 'c'], 1, 2, 3)
  await peers.write(['a', 'b'], 4, 5)
  await peers.write(['a'], 6)
  await peers.look()
  expect(peers.differing()).toEqual({ a: '', b: '', c: '' })
  expect(peers.asked).toBe(6)
  await peers.clock.advance(MINUTE)
  expect(peers.asked).toBe(12)
  for (const peer of peers.all.values()) expect(errorsOf(peer)).toEqual([])
})

it('non-voters do not compare with each other, and a difference is still detected', async () => {
  const peers = await Peers.start('a', 'x', 'y', 'z')
  for (const id of ['x', 'y', 'z']) peers.nonVoters.add(id)
  await peers.write(['a', 'x', 'y', 'z'], 1)
  await peers.look()
  expect(peers.asked).toBe(6)
  await peers.write(['a', 'x', 'y'], 2)
  await peers.write(['z'], 3)
  await peers.clock.advance(MINUTE)
  expect(peers.differing()).toEqual({ a: 'z@2', x: '', y: '', z: 'a@2' })
})

it('both sides detect a difference within a minute, whichever is ahead, and log it once', async () => {
  const peers = await Peers.start('a', 'b', 'c')
  await peers.write(['a', 'b', 'c'], 1, 2)
  await peers.look()
  await peers.write(['a'], 3)
  await peers.write(['b', 'c'], 4, 5, 6)
  await peers.clock.advance(3 * MINUTE)
  expect(peers.differing()).toEqual({ a: 'b@3,c@3', b: 'a@3', c: 'a@3' })
  expect(errorsOf(peers.at('b'))).toEqual([
    expect.stringMatching(
      /^split brain: b and a have different pinsets after log entry 3\. .*docs\/operations\/split-brain\.md/,
    ),
  ])
  expect(peers.at('b').comparison.alerts).toEqual([
    expect.objectContaining({ name: 'two_histories', peer: 'a', triggeredAt: expect.any(BigInt) }),
  ])
})

it('a side that does not list the other as members learns of the difference from their calls', async () => {
  const peers = await Peers.start('a', 'b', 'c')
  await peers.write(['a', 'b', 'c'], 1, 2)
  peers.members.set('a', ['a'])
  await peers.write(['a'], 3)
  await peers.write(['b', 'c'], 4, 5, 6)
  await peers.look()
  expect(peers.differing()).toEqual({ a: 'b@3,c@3', b: 'a@3', c: 'a@3' })
  // Now peers `b` and `c` remove `a` from their peerset, so they stop sending it comparison requests.
  for (const id of ['b', 'c']) peers.members.set(id, ['b', 'c'])
  await peers.clock.advance(MINUTE)
  expect(peers.differing()).toEqual({ a: 'b@3,c@3', b: '', c: '' })
  await peers.clock.advance(4 * MINUTE)
  expect(peers.differing()).toEqual({ a: '', b: '', c: '' })
})

it('a difference clears when the pinsets match again, and persists while the peer is unreachable', async () => {
  const peers = await Peers.start('a', 'b')
  await peers.write(['a', 'b'], 1)
  await peers.write(['a'], 2)
  await peers.write(['b'], 3)
  await peers.look()
  expect(peers.differing()).toEqual({ a: 'b@2', b: 'a@2' })
  peers.offline.add('b').add('a')
  await peers.clock.advance(10 * MINUTE)
  expect(peers.differing()).toEqual({ a: 'b@2', b: 'a@2' })

  const { state } = peers.at('a')
  const snapshot = await state.snapshot()
  await peers
    .at('b')
    .state.restore({ index: 2, term: 1, configuration: { servers: [] }, configurationIndex: 0 }, snapshot.read())
  await snapshot.close()
  peers.offline.clear()
  await peers.clock.advance(MINUTE)
  expect(peers.differing()).toEqual({ a: '', b: '' })
  expect(peers.at('a').comparison.alerts).toEqual([])
})

it.each([
  ['ahead', [3, 4, 5, 6], 3],
  ['behind', [3], 3],
])('only the peer that differs from the majority has diverged, even if it is %s', async (_, own, index) => {
  const peers = await Peers.start('a', 'b', 'c')
  await peers.write(['a', 'b', 'c'], 1, 2)
  await peers.write(['a'], ...own)
  await peers.write(['b', 'c'], 7)
  await peers.write(['c'], 8)
  await peers.look()
  expect([...peers.diverged]).toEqual([['a', { index, majority: ['b', 'c'] }]])
})

it.each([[['a', 'b']], [['a', 'b', 'c']]])('no peer has diverged if all of %j differ from each other', async (ids) => {
  const peers = await Peers.start(...ids)
  for (const [n, id] of ids.entries()) await peers.write([id], n)
  await peers.look()
  expect(Object.values(peers.differing())).not.toContain('')
  expect([...peers.diverged]).toEqual([])
})

it('a returning peer decides within seconds which of two peers has diverged', async () => {
  const peers = await Peers.start('a', 'b', 'c')
  await peers.write(['a'], 1)
  await peers.write(['b', 'c'], 2)
  peers.offline.add('c')
  await peers.look()
  expect([...peers.diverged]).toEqual([])
  peers.offline.clear()
  await peers.clock.advance(5_000)
  expect([...peers.diverged.keys()]).toEqual(['a'])
})

it('differences reported by non-members are bounded, and invalid input is not a difference', async () => {
  const peers = await Peers.start('a')
  const { comparison } = peers.at('a')
  await peers.write(['a'], 1, 2)
  expect(comparison.answer('x', { index: 0, digest: '' })).toEqual({ index: 0, digest: expect.any(String) })
  expect(comparison.answer('x', { index: 7, digest: 'nonsense' }).index).toBe(2)
  expect(comparison.differences).toEqual([])
  for (let n = 0; n < 1_000; n++) comparison.answer(`stranger ${n}`, { index: 2, digest: 'nonsense' })
  expect(comparison.differences).toHaveLength(100)
})

it('a member that has started an empty cluster differs at once, and until it has rejoined', async () => {
  const peers = await Peers.start('a', 'b', 'c')
  peers.members.set('a', ['a'])
  peers.clusterIds.set('a', 'second').set('b', 'first').set('c', 'first')
  await peers.write(['b', 'c'], 1, 2)
  await peers.look()
  expect(peers.differing()).toEqual({ a: 'b@0,c@0', b: 'a@0', c: 'a@0' })
  expect(peers.at('a').comparison.alerts.map(({ name }) => name)).toEqual(['two_histories', 'two_histories'])
  peers.members.set('a', ['a', 'b', 'c'])
  peers.clusterIds.set('a', 'first')
  await peers.clock.advance(MINUTE)
  expect(peers.differing()).toEqual({ a: '', b: '', c: '' })
  expect(peers.diverged.size).toBe(0)
})
