import { ClusterError, IpfsPinStatus, pinOf, TrackerStatus } from '@cluster/interface'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { PIN_TIMEOUT_MS, Site } from '../support/site.ts'

let site: Site
beforeEach(async () => {
  site = await Site.start()
})
afterEach(() => site.tracker.stop())

const unpinned = (cids: readonly string[]) => cids.filter((cid) => !site.ipfs.pinned.has(cid))
const operationOf = async (cid: string) => (await site.tracker.explain(cid)).operation
const failed = async () => (await Array.fromAsync(site.tracker.statusAll(TrackerStatus.pinError))).flat()

describe('with 500 unretrievable pins queued', () => {
  beforeEach(async () => {
    site.pin(...site.unretrievable(500))
    await site.pass(31_000)
  })

  const cases: Record<string, () => readonly string[]> = {
    'an add': () => [site.local('a')],
    'content that a member holds': () => [site.onMember('a')],
    'two such pins': () => [site.onMember('a'), site.onMember('b')],
    'content that a member stores without a pin': () => [site.onMember('a', 'root'), site.onMember('b', 'root')],
  }
  it.each(Object.entries(cases))('pins %s immediately', async (_, make) => {
    const cids = make()
    site.pin(...cids)
    await site.pass(200, 100)
    expect(unpinned(cids)).toEqual([])
  })

  it('pins an add immediately even if it is batched with an unretrievable pin', async () => {
    const added = site.local('a')
    site.pin(added, site.nowhere('one more'))
    await site.pass(200, 100)
    expect(unpinned([added])).toEqual([])
  })

  it('immediately fetches old pins that were reallocated from a failed peer', async () => {
    const cids = Array.from({ length: 10 }, (_, i) => site.onMember(`old ${i}`))
    site.state.pin(...cids.map((cid) => ({ ...pinOf(cid), timestamp: 1n })))
    await site.pass(200, 100)
    expect(unpinned(cids)).toEqual([])
  })

  it('fails some of them within five minutes, with a warning and a backoff', async () => {
    await site.pass(270_000)
    const retrying = site.logger.lines.filter(({ level }) => level === 'warn')
    expect(retrying.length).toBeGreaterThanOrEqual(20)
    expect(retrying[0]).toMatchObject({ fields: { err: { code: 'IPFS_NO_PROGRESS' }, in: '10s' } })
    expect((await site.tracker.work()).failed).toBe(retrying.length)
  })

  it('eventually fails all of them, although each run is preempted before pin_timeout', async () => {
    await site.pass(1_800_000, 5_000)
    expect(await site.tracker.work()).toMatchObject({ failed: 500, queued: 0, pinning: 0 })
  })

  it('pins one of them immediately once its content is added', async () => {
    const cid = site.local('unretrievable 250')
    site.pin(cid)
    await site.pass(200, 100)
    expect(unpinned([cid])).toEqual([])
  })

  it('does not wait for a member that hangs', async () => {
    site.members = ['hung', 'member']
    const cids = [site.onMember('a'), site.onMember('b')]
    site.pin(...cids)
    await site.pass(200, 100)
    expect(unpinned(cids)).toEqual([])
  })

  it('queries a member again after it was down', async () => {
    site.isMemberDown = true
    const cid = site.onMember('a')
    site.pin(cid, ...site.unretrievable(100, 'later'))
    await site.pass(3_000)
    expect(await operationOf(cid)).toMatchObject({ slot: 'search', queue: 'priority' })
    site.isMemberDown = false
    await site.pass(5_000)
    expect(unpinned([cid])).toEqual([])
  })

  it('gives a new search one of the next slots', async () => {
    const cid = site.onMember('on the public network', 'none')
    site.pin(cid)
    await site.pass(6_000)
    expect(unpinned([cid])).toEqual([])
  })
})

describe('a burst of 5,000 unretrievable pins', () => {
  it('delays neither the pins right before it nor those right after it', async () => {
    // Make each block lookup take 10 ms, so that checking the root blocks of all pins takes 6 s.
    site.ipfs.lookup = () => new Promise((resolve) => site.clock.schedule(10, resolve))
    const before = [site.local('a'), site.onMember('b')]
    const after = [site.local('c'), site.onMember('d')]
    site.pin(...before, ...site.unretrievable(5_000), ...after)
    await site.pass(300, 10)
    expect(unpinned([...before, ...after])).toEqual([])
    expect([...(await site.deviations()).values()]).toContain('unchecked')
    await site.pass(7_000, 100)
    const deviations = await site.deviations()
    expect([deviations.size, ...[...new Set(deviations.values())].sort()]).toEqual([5_000, 'fetching', 'stalled'])
  })

  it('does not delay a later pin if none of them can be batched', async () => {
    const origins = ['/ip4/127.0.0.1/tcp/4001']
    const last = site.local('a')
    site.state.pin(...[...site.unretrievable(5_000), last].map((cid) => pinOf(cid, { origins })))
    await site.pass(0)
    expect(unpinned([last])).toEqual([])
    expect(site.ipfs.journal.length).toBeLessThan(1_000)
  })
})

describe('a member that has only the root block', () => {
  const rootOnly = (count: number) => {
    const cids = site.unretrievable(count)
    for (const cid of cids) site.held.set(cid, 'root')
    return cids
  }

  it('leaves slots free for content that a member has pinned', async () => {
    site.pin(...rootOnly(200))
    await site.pass(31_000)
    const cid = site.onMember('a')
    site.pin(cid)
    await site.pass(200, 100)
    expect(unpinned([cid])).toEqual([])
  })

  it('gives a pin one attempt in a member slot, after which it is searched for', async () => {
    const [cid = ''] = rootOnly(1)
    site.pin(cid)
    await site.pass(1_000)
    expect(await operationOf(cid)).toMatchObject({ slot: 'member' })
    await site.pass(PIN_TIMEOUT_MS + 15_000)
    expect(await operationOf(cid)).toMatchObject({ slot: 'search', attempts: 2 })
  })
})

it('a pin with only its root stored is not downloaded in a local slot', async () => {
  const cid = site.onMember('part')
  site.ipfs.blocks.set(cid, Uint8Array.of(1))
  // Behave like Kubo, whose batched pin succeeds as long as the root block is local.
  site.ipfs.pinLocal = async () => void site.ipfs.pinned.set(cid, IpfsPinStatus.recursive)
  site.pin(cid)
  await site.pass(0)
  expect([site.ipfs.fetches, unpinned([cid])]).toEqual([[cid], []])
})

describe('retries', () => {
  it('run after first attempts, but get some of the slots', async () => {
    const old = site.unretrievable(30, 'old')
    for (const cid of old) site.ipfs.failingPins.set(cid, new ClusterError('IPFS_FAILED', { why: 'no' }))
    site.pin(...old)
    await site.pass(1_000)
    expect(await failed()).toHaveLength(30)
    site.ipfs.failingPins.clear()
    site.pin(...site.unretrievable(300))
    await site.pass(12_000)
    site.ipfs.fetches.length = 0
    await site.pass(50_000)
    const share = site.ipfs.fetches.filter((cid) => old.includes(cid)).length / site.ipfs.fetches.length
    expect(share).toBeCloseTo(0.1, 1)
  })

  it('query the members again', async () => {
    const cid = site.nowhere('a')
    site.pin(cid)
    await site.pass(PIN_TIMEOUT_MS + 2_000)
    expect(await operationOf(cid)).toMatchObject({ status: TrackerStatus.pinError })
    site.held.set(cid, 'pin')
    await site.pass(11_000)
    expect(await operationOf(cid)).toMatchObject({ status: TrackerStatus.pinning, slot: 'member' })
  })

  it('count as failed until one succeeds', async () => {
    const cid = site.nowhere('a')
    site.pin(cid)
    await site.pass(PIN_TIMEOUT_MS + 15_000)
    expect(await operationOf(cid)).toMatchObject({ status: TrackerStatus.pinning, attempts: 2 })
    expect(await site.tracker.work()).toMatchObject({ failed: 1, pinning: 0 })
    site.ipfs.release(cid)
    await site.pass(0)
    expect(await site.tracker.work()).toMatchObject({ failed: 0 })
  })
})

describe('stalled time', () => {
  /** Interrupts the pin attempt three times, each time after a third of `pin_timeout`. */
  const interrupt = async (between: (round: number) => void) => {
    for (let round = 0; round < 3; round++) {
      await site.pass(1_000)
      between(round)
      await site.pass(PIN_TIMEOUT_MS / 3 + 1_000)
      site.tracker.restartSearches()
    }
    await site.pass(0)
  }

  it('adds up across runs, even if each run recounts the same blocks', async () => {
    const cid = site.local('only the root')
    site.ipfs.stuck.add(cid)
    site.pin(cid)
    await interrupt(() => {})
    expect(await operationOf(cid)).toMatchObject({ status: TrackerStatus.pinError, lastErrorCode: 'IPFS_NO_PROGRESS' })
  })

  it('says if the IPFS node had nobody to ask', async () => {
    Object.assign(site.ipfs, { sourceCount: () => 0 })
    const cid = site.local('only the root')
    site.ipfs.stuck.add(cid)
    site.pin(cid)
    await interrupt(() => {})
    expect(await operationOf(cid)).toMatchObject({ lastError: expect.stringContaining('nobody to ask') })
  })

  it('is reset by each new block', async () => {
    const cid = site.nowhere('slow')
    site.pin(cid)
    await interrupt((round) => site.ipfs.progress.get(cid)?.({ blocks: round + 1, bytes: undefined }))
    expect(await site.tracker.work()).toMatchObject({ failed: 0, pinning: 1 })
  })
})

describe('in a cluster of a hundred', () => {
  beforeEach(() => {
    site.members = [...Array.from({ length: 98 }, (_, i) => `other ${i}`), 'member']
    site.connected.clear()
  })

  it('asks few members about content that arrives soon, and the allocated ones among them', async () => {
    site.allocate(site.onMember('a'), 'self', 'member')
    await site.pass(5_000)
    expect(site.asked.size).toBe(16)
    expect(site.asked).toContain('member')
  })

  it('finds content on any member, connects to its node, and makes IPFS search again', async () => {
    const cid = site.nowhere('a')
    site.held.set(cid, 'pin')
    site.dial = async (peer) => void (peer === 'member' && site.ipfs.fetchable.add(cid))
    site.pin(cid)
    await site.pass(1_000)
    expect(unpinned([cid])).toEqual([cid])
    await site.pass(2_000)
    expect(unpinned([cid])).toEqual([])
    expect(site.asked).toEqual(new Set(site.members))
  })

  it('connects to the holder of a queued pin when its turn comes', async () => {
    site.pin(...site.unretrievable(10))
    await site.pass(200, 100)
    const cid = site.nowhere('a')
    site.held.set(cid, 'pin')
    site.dial = async () => void site.ipfs.fetchable.add(cid)
    site.allocate(cid, 'self', 'member')
    await site.pass(200, 100)
    expect(unpinned([cid])).toEqual([])
    expect(site.ipfs.fetches.filter((fetched) => fetched === cid)).toHaveLength(1)
  })
})
