import { IpfsPinStatus, pinOf } from '@cluster/interface'
import { Site } from '@cluster/replica/harness'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

let site: Site
let cid: string
beforeEach(async () => {
  site = await Site.start(trackerOf)
  // Like Kubo, report only a pin of the mode that was asked for.
  vi.spyOn(site.ipfs, 'pinLsCid').mockImplementation(async (pin) => {
    const wanted = pin.maxDepth === 0 ? IpfsPinStatus.direct : IpfsPinStatus.recursive
    return site.ipfs.pinned.get(pin.cid) === wanted ? wanted : IpfsPinStatus.unpinned
  })
  cid = site.local('root')
  site.state.pin(pinOf(cid, { mode: 'direct' }))
  await site.pass(1_000)
})
afterEach(() => site.tracker.stop())

describe.each([
  ['this release', undefined],
  ['an earlier release', 'held'],
  ['a Go peer', 'adopted'],
] as const)('a direct pin made by %s', (_maker, mark) => {
  beforeEach(async () => {
    if (mark !== undefined) await site.ledger.set(cid, mark)
    site.ipfs.journal.length = 0
    await site.restart()
    await site.pass(1_000)
  })

  it('keeps its owner, and is not pinned again at startup', async () => {
    expect([site.ipfs.journal, await site.ledger.get(cid)]).toEqual([[], `${mark ?? 'held'}-direct`])
  })

  it('is kept but not counted as a replica once the pin is recursive and allocated elsewhere', async () => {
    const reported = async () => [await site.deviationOf(cid), await site.tracker.holding(cid, {})]
    site.confirmed = 0
    site.state.pin({ ...pinOf(cid, { mode: 'direct' }), allocations: ['member'] })
    await site.pass(1_000)
    expect(await reported()).toEqual(['retained', 'pin'])
    site.allocate(cid, 'member')
    expect(await reported()).toEqual(['unchecked', 'root'])
    await site.pass(60_000)
    expect([await site.deviationOf(cid), site.ipfs.pinned.get(cid)]).toEqual(['unchecked', IpfsPinStatus.direct])
    site.confirmed = 1
    await site.pass(30_000)
    expect(site.ipfs.pinned.size).toBe(0)
  })

  it('becomes recursive at startup if the tracker has missed that change', async () => {
    await site.tracker.stop()
    site.pin(cid)
    await site.restart()
    await site.pass(1_000)
    expect(site.ipfs.pinned.get(cid)).toBe(IpfsPinStatus.recursive)
  })
})

it('a recursive IPFS pin becomes direct at startup if the tracker has missed that change', async () => {
  site.pin(cid)
  await site.pass(1_000)
  await site.tracker.stop()
  site.state.pin(pinOf(cid, { mode: 'direct' }))
  await site.restart()
  await site.pass(1_000)
  expect([site.ipfs.pinned.get(cid), await site.ledger.get(cid)]).toEqual([IpfsPinStatus.direct, 'held-direct'])
})

it.each([
  ['direct', 'recursive'],
  ['recursive', 'direct'],
] as const)(
  'a %s IPFS pin whose change to %s is unfinished stays until another peer has the pin',
  async (was, mode) => {
    site.ipfs.pinned.set(cid, IpfsPinStatus[was])
    await site.ledger.set(cid, 'started')
    site.confirmed = 0
    site.state.pin({ ...pinOf(cid, { mode }), allocations: ['member'] })
    await site.pass(60_000)
    expect(site.ipfs.pinned.get(cid)).toBe(IpfsPinStatus[was])
    site.confirmed = 1
    await site.pass(30_000)
    expect(site.ipfs.pinned.size).toBe(0)
  },
)
