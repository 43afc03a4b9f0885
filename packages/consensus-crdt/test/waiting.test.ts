import { CrdtStore, type MerkleCrdt } from '@cluster/crdt'
import { ClusterError, pinOf } from '@cluster/interface'
import { memoryStores } from '@cluster/pinset'
import { systemRandom } from '@cluster/runtime'
import { fakePeer, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { MemoryLevel } from 'memory-level'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type CrdtAdapters, CrdtProvider, type CrdtSession } from '../src/provider.ts'
import { writeOf } from '../src/records.ts'

const [OLD, NEW] = ['bafkqabtimvwgy3yk', 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq']
const nothing = async () => {}

interface Setup {
  /** The peers in its peerstore. It is connected to those that run, and to the peers that know it. */
  readonly knows: string
  readonly pins?: readonly string[]
  readonly wasSynced?: boolean
  readonly hasFormerData?: boolean
  /** A Go peer cannot be asked for its heads. This one announces them only when the test says so. */
  readonly isGo?: boolean
}

/** Providers with one-letter names, on a network whose broadcasts reach all of them. */
class Peers {
  readonly #clock = new VirtualClock()
  readonly #setups = new Map<string, Setup>()
  readonly #providers = new Map<string, CrdtProvider>()
  readonly replicas = new Map<string, MerkleCrdt>()
  readonly listeners = new Map<string, (message: Uint8Array) => void>()
  readonly sessions = new Map<string, CrdtSession>()
  isGoHeard = false

  async start(setups: Record<string, Setup>): Promise<this> {
    for (const [self, setup] of Object.entries(setups)) await this.#start(self, setup)
    return this
  }

  /** Lets time pass, and returns the number of pins of each peer that is ready, except for Go's. */
  async readyAfter(seconds: number): Promise<Record<string, number>> {
    for (let step = 0; step < 4 * seconds; step++) {
      await settle()
      await this.#clock.advance(250)
    }
    const ready = [...this.sessions].filter(([id, session]) => !this.#setups.get(id)?.isGo && session.status().ready)
    return Object.fromEntries(ready.map(([id, { pinset }]) => [id, pinset.count]))
  }

  #transport(self: string, { knows, isGo }: Setup): ReturnType<CrdtAdapters['transport']> {
    return {
      start: nothing,
      stop: nothing,
      handOver: nothing,
      raftPeers: new Set(),
      connectedPeers: () =>
        [...this.#setups].filter(([id, other]) => knows.includes(id) || other.knows.includes(self)).map(([id]) => id),
      attach: (replica, onBroadcast) => {
        this.replicas.set(self, replica)
        this.listeners.set(self, onBroadcast)
      },
      broadcast: async (message) => {
        if (!isGo || this.isGoHeard) for (const [id, listener] of this.listeners) if (id !== self) listener(message)
      },
      fetch: async (cid) => {
        const block = (await Promise.all([...this.replicas.values()].map((other) => other.block(cid)))).find(Boolean)
        return block ?? Promise.reject(new Error('not found'))
      },
    }
  }

  async #start(self: string, setup: Setup): Promise<void> {
    const { knows, pins = [], wasSynced = false, hasFormerData = false } = setup
    const dag = new MemoryLevel<string, Uint8Array>({ valueEncoding: 'view' })
    await (await CrdtStore.open(dag)).write(pins.map((cid) => writeOf({ type: 'pin', pin: pinOf(cid) })))
    const connections = { keep() {}, isConnected: () => true, onConnect: () => () => {} }
    const provider = new CrdtProvider(
      { hasFormerData },
      {
        self,
        network: {
          knownPeers: [...knows],
          book: { addressesOf: () => [], learn: nothing, forget: nothing, setMembers: nothing },
          connections: { ...connections, lastFailure: vi.fn(), probe: vi.fn() },
        },
        remote: { id: async (peer) => fakePeer(peer, 'other'), peerAdd: nothing },
        handshake: async (peer, message) => {
          if (this.#setups.get(peer)?.isGo) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Standing' })
          return this.#providers.get(peer)?.handshake(self, message) ?? ''
        },
        clock: this.#clock,
        random: systemRandom,
        logger: new MemoryLogger(),
      },
      {
        transport: () => this.#transport(self, setup),
        memory: { dag, stores: memoryStores(), hasBeenSynced: wasSynced },
      },
    )
    const journal = { opened() {}, record() {}, skipped() {}, flush: nothing }
    const session = await provider.open({ journal, stopWork: nothing })
    this.#setups.set(self, setup)
    this.#providers.set(self, provider)
    this.sessions.set(self, session)
    await session.start()
    onTestFinished(() => session.stop().then(() => session.close()))
  }
}

const GO: Setup = { knows: '', pins: [OLD], isGo: true }

test('two peers that wait for a Go peer share their writes, but are not ready until it is heard', async () => {
  const peers = await new Peers().start({ g: GO, a: { knows: 'bg' }, b: { knows: 'ag' } })
  await peers.sessions.get('a')?.logPin(pinOf(NEW))
  expect(await peers.readyAfter(100)).toEqual({})
  expect([peers.sessions.get('b')?.pinset.count, peers.sessions.get('g')?.pinset.count]).toEqual([1, 2])
  peers.isGoHeard = true
  peers.replicas.get('g')?.announce()
  expect(await peers.readyAfter(3)).toEqual({ a: 2, b: 2 })
})

const restarted = (knows: string, pins = [OLD]): Setup => ({ knows, pins, wasSynced: true })
const replaced = (knows: string): Setup => ({ knows, hasFormerData: true })

test('a peer that replaces a Go peer is not ready after an old broadcast that comes just before the latest', async () => {
  const peers = await new Peers().start({ g: GO, a: replaced('g') })
  const old = peers.replicas.get('g')?.announcement ?? new Uint8Array()
  await peers.sessions.get('g')?.logPin(pinOf(NEW))
  peers.listeners.get('a')?.(old)
  expect(await peers.readyAfter(1)).toEqual({})
  peers.isGoHeard = true
  peers.replicas.get('g')?.announce()
  expect(await peers.readyAfter(2)).toEqual({ a: 2 })
})

test.each<[string, Record<string, Setup>]>([
  ['new peers know only one that waits for Go', { g: GO, a: { knows: 'g' }, b: { knows: 'a' }, c: { knows: 'b' } }],
  ['two peers restart beside a Go peer', { g: GO, a: restarted('bg'), b: restarted('ag') }],
  ['all peers replace Go peers at once', { a: replaced('b'), b: replaced('a'), c: { knows: 'a' } }],
])('nobody is ready if %s', async (_, setups) => {
  expect(await (await new Peers().start(setups)).readyAfter(100)).toEqual({})
})

test.each<[string, Record<string, Setup>, number]>([
  ['a new cluster starts', { a: { knows: 'bc' }, b: { knows: 'ac' }, c: { knows: 'ab' } }, 0],
  [
    'new peers know each other in a ring',
    { a: { knows: 'b' }, b: { knows: 'c' }, c: { knows: 'd' }, d: { knows: 'a' } },
    0,
  ],
  ['a whole cluster restarts', { a: restarted('bc'), b: restarted('ac', [OLD, NEW]), c: { knows: 'a' } }, 2],
  [
    'one peer has imported the pinset that the others had',
    { a: restarted('bc'), b: replaced('ac'), c: replaced('ab') },
    1,
  ],
])('all are ready soon if %s', async (_, setups, pins) => {
  const ready = await (await new Peers().start(setups)).readyAfter(8)
  expect(ready).toEqual(Object.fromEntries(Object.keys(setups).map((id) => [id, pins])))
})

test('peers that restart without a third one wait for it for 30 seconds', async () => {
  const peers = await new Peers().start({ a: restarted('bc'), b: restarted('ac', [OLD, NEW]) })
  expect(await peers.readyAfter(25)).toEqual({})
  expect(await peers.readyAfter(10)).toEqual({ a: 2, b: 2 })
})

test('only a peer that has never been synced is in its first sync', async () => {
  const { sessions } = await new Peers().start({ a: restarted('x'), b: { knows: 'x' }, c: { knows: '' } })
  expect([...sessions.values()].map((session) => session.status().sync?.isFirstSync)).toEqual([
    undefined,
    true,
    undefined,
  ])
})
