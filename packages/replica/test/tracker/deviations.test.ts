import { ClusterError, pinOf, TrackerStatus } from '@cluster/interface'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { PIN_TIMEOUT_MS, Site } from '../support/site.ts'

let site: Site
/** The CID of content that is already pinned. */
let cid: string
beforeEach(async () => {
  site = await Site.start()
  cid = site.local('pinned')
  site.pin(cid)
  await site.pass(1_000)
})
afterEach(() => site.tracker.stop())

const statusOf = async (of: string) => (await site.tracker.status(of)).status

it('counts a replica as damaged, and not as a failed fetch, if IPFS has lost its pin and some of its blocks', async () => {
  site.ipfs.pinned.delete(cid)
  // An embedded node pins one CID at a time.
  Object.assign(site.ipfs, { pinLocal: undefined })
  await site.restart()
  vi.spyOn(site.ipfs, 'pin').mockRejectedValue(new ClusterError('CONTENT_NOT_HERE', { cid: 'leaf' }))
  vi.spyOn(site.ipfs, 'readBack').mockResolvedValue({
    blocks: 2,
    bytes: 2,
    repaired: 0,
    bad: 1,
    why: 'a leaf is missing',
  })
  await site.tracker.verify({})
  await site.pass(1_000)
  expect(await site.deviationOf(cid)).toBe('damaged')
})

it('counts a lost replica as failing once its search has stalled, so that an unavailable pin is reported', async () => {
  site.ipfs.pinned.delete(cid)
  site.ipfs.blocks.delete(cid)
  site.ipfs.stuck.add(cid)
  await site.tracker.recover(cid)
  await site.pass(1_000)
  expect(await site.deviationOf(cid)).toBe('unchecked')
  await site.pass(6_000)
  expect(await site.deviationOf(cid)).toBe('failing')
})

describe('known damage', () => {
  beforeEach(async () => {
    site.ipfs.lost.add(cid)
    await site.tracker.repair(cid)
    await site.pass(0)
  })

  const changes: Record<string, () => unknown> = {
    'a restart': () => site.restart(),
    'a restart and a recover': async () => {
      await site.restart()
      await Array.fromAsync(site.tracker.recoverAll())
    },
    'a restart during which it is pinned again with others': async () => {
      await site.restart()
      site.pin(cid, site.local('other'))
    },
    'a move away, a restart and a move back': async () => {
      site.confirmed = 0
      site.allocate(cid, 'member')
      await site.pass(1_000)
      await site.restart()
      await site.pass(1_000)
      site.allocate(cid, 'self')
    },
  }
  it.each(Object.entries(changes))('survives %s', async (_, change) => {
    await change()
    await site.pass(1_000)
    expect(await site.tracker.status(cid)).toMatchObject({
      status: TrackerStatus.pinError,
      error: expect.stringContaining('lost 1 block'),
    })
    expect(await site.deviationOf(cid)).toBe('damaged')
  })

  it('is never reported as pinned while the ledger is still being read', async () => {
    const list = site.ledger.list.bind(site.ledger)
    const read = Promise.withResolvers<void>()
    let lists = 0
    site.ledger.list = async function* () {
      // The start itself only looks whether the ledger is new.
      if (++lists > 1) await read.promise
      yield* list()
    }
    await site.restart()
    expect(await statusOf(cid)).toBe(TrackerStatus.pinQueued)
    expect(await Array.fromAsync(site.tracker.statusAll(TrackerStatus.pinned))).toEqual([])
    read.resolve()
  })

  it('persists during a retry, and is cleared by a clean read-back', async () => {
    site.ipfs.hung = true
    await site.pass(11_000)
    expect([await statusOf(cid), await site.deviationOf(cid)]).toEqual([TrackerStatus.pinning, 'damaged'])
    site.hasCopies = true
    site.ipfs.heal()
    await site.pass(0)
    expect(await site.ledger.get(cid)).toBe('held')
    expect(await site.deviations()).toEqual(new Map())
  })

  it('counts as failing once IPFS has lost the pin and its root, since other blocks may be left', async () => {
    site.ipfs.pinned.delete(cid)
    site.ipfs.blocks.delete(cid)
    vi.spyOn(site.ipfs, 'pin').mockRejectedValue(new ClusterError('IPFS_NO_PROGRESS', { cid, afterMs: PIN_TIMEOUT_MS }))
    await site.pass(11_000)
    expect(await site.deviationOf(cid)).toBe('failing')
  })

  it('is not a deviation after an unpin, but returns with the next pin, since IPFS keeps the corrupt block', async () => {
    site.state.unpin(cid)
    await site.pass(0)
    await site.restart()
    await site.pass(1_000)
    expect([site.ipfs.pinned.size, await site.deviations()]).toEqual([0, new Map()])
    site.pin(cid)
    await site.pass(1_000)
    expect([await statusOf(cid), await site.deviationOf(cid)]).toEqual([TrackerStatus.pinError, 'damaged'])
  })
})

it('damage found while the pin is being confirmed is not overwritten', async () => {
  site.ipfs.hung = true
  site.pin(cid, site.local('other'))
  await site.pass(0)
  site.ipfs.lost.add(cid)
  await site.tracker.repair(cid)
  expect(await site.deviationOf(cid)).toBe('repairing')
  site.ipfs.heal()
  await site.pass(1_000)
  expect([await site.ledger.get(cid), await site.deviationOf(cid)]).toEqual(['damaged', 'damaged'])
})

describe('content that may be stored locally without a pin', () => {
  it('may still be a replica, even if pinning it keeps failing', async () => {
    const added = site.local('added')
    site.ipfs.failingPins.set(added, new ClusterError('IPFS_FAILED', { why: 'too busy' }))
    site.pin(added)
    await site.pass(60_000)
    expect([await statusOf(added), await site.deviationOf(added)]).toEqual([TrackerStatus.pinError, 'failing'])
  })

  it('is unchecked again when it is added after it was missing', async () => {
    const late = site.nowhere('late')
    site.pin(late)
    await site.pass(PIN_TIMEOUT_MS + 2_000)
    expect(await site.deviationOf(late)).toBe('failed')
    await site.tracker.pause({ untilIdle: true })
    site.pin(site.local('late'))
    await site.pass(1_000)
    expect(await site.deviationOf(late)).toBe('unchecked')
  })

  it('is fetching once blocks under its root are found missing', async () => {
    const part = site.local('part')
    site.ipfs.stuck.add(part)
    site.pin(part)
    await site.pass(0)
    expect(await site.deviationOf(part)).toBe('fetching')
  })
})

describe('a pin that does not fit', () => {
  let large: string
  const full = () => new ClusterError('IPFS_NO_SPACE', { cid: large, why: 'the disk is full' })
  const nextTry = async () => (await site.tracker.explain(large)).operation?.nextTryAt
  beforeEach(async () => {
    large = site.nowhere('large')
    site.ipfs.failingPins.set(large, full())
    site.allocate(large, 'self')
    await site.pass(1_000)
    site.ipfs.failingPins.clear()
    site.ipfs.fetches.length = 0
  })

  it('stays no-space during retries and after other failures, until it succeeds', async () => {
    await site.pass(11_000)
    expect([await statusOf(large), await site.deviationOf(large)]).toEqual([TrackerStatus.pinning, 'no-space'])
    await site.pass(PIN_TIMEOUT_MS + 1_000)
    expect([await statusOf(large), await site.deviationOf(large)]).toEqual([TrackerStatus.pinError, 'no-space'])
    site.ipfs.release(large)
    await site.pass(31_000)
    expect(await site.deviationOf(large)).toBeUndefined()
  })

  it('keeps its backoff across allocation changes and garbage collection', async () => {
    const due = await nextTry()
    site.allocate(large, 'self', 'member')
    const resume = await site.tracker.pause({ untilIdle: true })
    await site.tracker.pinLocalContent({})
    resume()
    await site.pass(1_000)
    expect([await nextTry(), await site.deviationOf(large), site.ipfs.fetches]).toEqual([due, 'no-space', []])
    await site.pass(10_000)
    expect(site.ipfs.fetches).toEqual([large])
  })

  it('is retried immediately when it is pinned again unchanged', async () => {
    site.allocate(large, 'self')
    await site.pass(0)
    expect([site.ipfs.fetches, await site.deviationOf(large)]).toEqual([[large], 'no-space'])
  })
})

describe('a pin that IPFS has lost', () => {
  const looks = {
    status: () => site.tracker.status(cid),
    statusAll: () => Array.fromAsync(site.tracker.statusAll(0)),
  }
  it.each(Object.entries(looks))(
    'counts as failing from its detection by %s until it is recovered',
    async (_, look) => {
      site.ipfs.pinned.delete(cid)
      await look()
      expect(await site.deviationOf(cid)).toBe('failing')
      expect(await site.tracker.holding(cid, {})).toBe('root')
      await site.tracker.verify({})
      await site.pass(1_000)
      expect([await statusOf(cid), await site.deviationOf(cid)]).toEqual([TrackerStatus.pinned, undefined])
    },
  )
})

it('a renamed pin is confirmed immediately, however many searches are queued', async () => {
  site.pin(...site.unretrievable(200))
  await site.pass(10_000)
  site.state.pin(pinOf(cid, { name: 'new' }), pinOf(site.nowhere('one more')))
  await site.pass(200, 100)
  expect(await site.deviationOf(cid)).toBeUndefined()
})

describe('the deviations are incomplete', () => {
  it('while IPFS is unreachable, and until the next successful comparison', async () => {
    expect(site.tracker.hasCompared).toBe(true)
    site.ipfs.away = true
    site.pin(site.local('other'))
    await site.pass(0)
    expect(site.tracker.hasCompared).toBe(false)
    site.ipfs.failingList = new Error('no list')
    site.ipfs.away = false
    await site.pass(2_000)
    // Install a snapshot. A snapshot alone does not make the tracker list the pins in IPFS. After the outage, however,
    // the tracker still has to compare the pinset with IPFS, and the snapshot must not cancel that comparison.
    site.state.replace([pinOf(cid)])
    await site.pass(0)
    expect(site.tracker.hasCompared).toBe(false)
    site.ipfs.failingList = undefined
    await Array.fromAsync(site.tracker.recoverAll())
    expect(site.tracker.hasCompared).toBe(true)
  })
})

it('reports its holdings to a member', async () => {
  const byHand = site.local('added with ipfs add')
  await site.ipfs.pin(pinOf(byHand))
  const part = site.local('part')
  site.ipfs.stuck.add(part)
  site.pin(part)
  await site.pass(20_000)
  const cids = [cid, byHand, site.local('unpinned'), part, site.nowhere('absent')]
  const holdings = await Promise.all(cids.map((each) => site.tracker.holding(each, {})))
  expect(holdings).toEqual(['pin', 'pin', 'root', 'none', 'none'])
})
