import { type CidText, IpfsPinStatus, pinOf, TrackerStatus } from '@cluster/interface'
import { formatOperation } from '@cluster/peer-kit'
import { MemoryState } from '@cluster/pinset/harness'
import { defaultTrackerConfig, MemoryLedger, type TrackerConfig } from '@cluster/replica'
import { NO_GRACE, type TestTracker } from '@cluster/replica/harness'
import { BatchingIpfs, cidOf, settle, VirtualClock } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

const tagOf = (command: string) => formatOperation({ id: '0123456789ab', command, user: '', time: 0, hasGrace: true })
const operation = tagOf('bulk')

class Peer {
  readonly clock = new VirtualClock()
  readonly state = new MemoryState()
  readonly ipfs = new BatchingIpfs()
  readonly ledger = new MemoryLedger()
  readonly inGracePeriod = new Set<CidText>()
  readonly #config: TrackerConfig
  #created = 0
  tracker: TestTracker

  constructor(config: Partial<TrackerConfig>) {
    this.#config = { ...defaultTrackerConfig, keepsUnnamedPins: true, ...config }
    this.tracker = this.#newTracker()
    this.state.onChange((changes) => this.tracker.apply(changes))
  }

  async restart(): Promise<void> {
    await this.tracker.stop()
    this.tracker = this.#newTracker()
    await this.tracker.start()
  }

  /** Pins new content that is stored locally. */
  pin(count: number, tag = operation): CidText[] {
    const cids = Array.from({ length: count }, () => cidOf(`content ${this.#created++}`))
    for (const cid of cids) this.ipfs.blocks.set(cid, Uint8Array.of(1))
    this.state.apply(...cids.map((cid) => ({ type: 'pin' as const, pin: pinOf(cid), operation: tag })))
    return cids
  }

  unpin(cids: readonly CidText[], tag = operation): void {
    this.state.apply(...cids.map((cid) => ({ type: 'unpin' as const, cid, operation: tag })))
  }

  pause(): Promise<() => void> {
    return this.tracker.pause({ untilIdle: true })
  }

  async pass(ms: number, stepMs = 100): Promise<void> {
    for (let at = 0; at < ms; at += stepMs) {
      await this.clock.advance(stepMs)
      for (let turn = 0; turn < 20; turn++) await settle()
    }
  }

  get pinned(): CidText[] {
    return [...this.ipfs.pinned.keys()]
  }

  #newTracker(): TestTracker {
    const { state, ipfs, ledger, clock, inGracePeriod } = this
    const grace = {
      ...NO_GRACE,
      isInGracePeriod: (cid: CidText) => inGracePeriod.has(cid),
      formerPin: (cid: CidText) => (inGracePeriod.has(cid) ? pinOf(cid) : undefined),
    }
    return trackerOf({ state, ipfs, ledger, clock, grace, config: this.#config })
  }
}

let peer: Peer
async function start(config: Partial<TrackerConfig> = {}): Promise<void> {
  peer = new Peer(config)
  await peer.tracker.start()
  await peer.pass(100)
}
afterEach(() => peer.tracker.stop())

describe('while bulk changes keep the log busy', () => {
  async function stream(turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) {
      peer.pin(250)
      await peer.pass(250, 125)
    }
  }

  it('the tracker pins one batch per turn, and the rest as soon as they end', async () => {
    await start()
    await stream(10)
    expect(peer.pinned.length).toBeGreaterThanOrEqual(1_000)
    expect(peer.pinned.length).toBeLessThanOrEqual(1_100)
    await peer.pass(600)
    expect(peer.pinned).toHaveLength(2_500)
  })

  it('the tracker keeps up once its queue is half full', async () => {
    await start({ maxPinQueueSize: 1_500 })
    for (let turn = 0; turn < 15; turn++) {
      await stream(1)
      expect([peer.tracker.hasCompared, peer.tracker.pinQueueSize() <= 1_000]).toEqual([true, true])
    }
  })

  it('a single pin is pinned in the next turn', async () => {
    await start()
    await stream(6)
    const [single] = peer.pin(1, tagOf('pin'))
    await stream(1)
    expect(peer.pinned).toContain(single)
    expect(peer.tracker.pinQueueSize()).toBeGreaterThan(500)
  })
})

describe('queued bulk work', () => {
  it.each(['a bulk change', 'a restart'])('of %s waits behind single pins', async (cause) => {
    await start()
    let resume = await peer.pause()
    const bulk = peer.pin(1_000)
    if (cause === 'a restart') {
      await peer.restart()
      resume = await peer.pause()
      await peer.pass(100)
    }
    const [single] = peer.pin(1, tagOf('pin'))
    const repeated = bulk[500] ?? ''
    peer.state.pin(pinOf(repeated))
    resume()
    await peer.pass(1_000)
    expect(peer.pinned.slice(0, 2)).toEqual([repeated, single])
    expect(peer.pinned).toHaveLength(1_001)
  })

  it('waits behind a single unpin', async () => {
    await start()
    const [single = '', ...bulk] = peer.pin(200)
    await peer.pass(500)
    peer.unpin(bulk)
    peer.unpin([single], tagOf('unpin'))
    await peer.pass(200)
    expect(peer.pinned).toEqual([])
    const unpins = peer.ipfs.journal.filter((line) => line.startsWith('unpin'))
    expect(unpins.findIndex((line) => line.includes(single))).toBeOneOf([4, 5])
  })
})

describe('bulk work that does not fit in the queue', () => {
  const MAX = 20

  async function overflow() {
    await start({ maxPinQueueSize: MAX })
    const resume = await peer.pause()
    const cids = peer.pin(5 * MAX)
    return { cids, last: cids.at(-1) ?? '', resume }
  }

  it('has no operations, and is carried out when there is room', async () => {
    const { cids, resume } = await overflow()
    await peer.pass(3_000, 1_000)
    expect([...peer.tracker.operations.values()]).toHaveLength(MAX)
    resume()
    await peer.pass(10_000, 500)
    expect(peer.pinned.sort()).toEqual(cids.sort())
    expect(peer.tracker.hasCompared).toBe(true)
    expect(await Array.fromAsync(peer.tracker.deviations())).toEqual([])
  })

  it('is carried out after a restart', async () => {
    const { cids } = await overflow()
    await peer.restart()
    await peer.pass(10_000, 500)
    expect(peer.pinned.sort()).toEqual(cids.sort())
  })

  it('is carried out if it is unpins', async () => {
    const { cids, resume } = await overflow()
    resume()
    await peer.pass(10_000, 500)
    peer.unpin(cids)
    expect([...peer.tracker.operations.values()]).toHaveLength(MAX)
    await peer.pass(10_000, 500)
    expect([peer.pinned, peer.tracker.hasCompared]).toEqual([[], true])
  })

  it('is reported as queued', async () => {
    const { cids, last } = await overflow()
    expect((await peer.tracker.status(last)).status).toBe(TrackerStatus.pinQueued)
    const listed = (await Array.fromAsync(peer.tracker.statusAll(TrackerStatus.pinQueued))).flat()
    expect(listed.map(({ cid }) => cid).sort()).toEqual(cids.sort())
    expect(await peer.tracker.holding(last, {})).not.toBe('pin')
  })

  it('counts as no replica, while the peer goes on confirming those that it has', async () => {
    await start({ maxPinQueueSize: MAX })
    peer.pin(3)
    await peer.pass(1_000, 100)
    await peer.pause()
    const cids = peer.pin(5 * MAX)
    await peer.tracker.verify({})
    expect(peer.tracker.hasCompared).toBe(true)
    const listed = (await Array.fromAsync(peer.tracker.deviations())).flat()
    expect(listed.toSorted()).toEqual(cids.toSorted().map((cid) => [cid, 'unchecked']))
  })

  it('keeps the peer from collecting garbage', async () => {
    await overflow()
    await expect(peer.tracker.pinLocalContent({})).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
  })

  it('does not keep out a single pin', async () => {
    const { resume } = await overflow()
    const [single] = peer.pin(1, tagOf('pin'))
    resume()
    await peer.pass(100)
    expect(peer.pinned[0]).toBe(single)
  })

  it('is still pinned if it is removed with a grace period', async () => {
    const { last, resume } = await overflow()
    peer.inGracePeriod.add(last)
    peer.unpin([last])
    resume()
    await peer.pass(10_000, 500)
    expect(peer.ipfs.pinned.get(last)).toBe(IpfsPinStatus.recursive)
  })

  it('is still pinned if it is reallocated, until other peers hold it', async () => {
    const { last } = await overflow()
    peer.state.pin({ ...pinOf(last), allocations: ['other'] })
    expect(peer.tracker.operations.get(last)?.target.kind).toBe('protect')
  })
})
