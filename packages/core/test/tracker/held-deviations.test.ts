import { Site } from '@cluster/replica/harness'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

let site: Site
/** The CID of content that is already pinned. */
let cid: string
beforeEach(async () => {
  site = await Site.start(trackerOf)
  cid = site.local('pinned')
  site.pin(cid)
  await site.pass(1_000)
})
afterEach(() => site.tracker.stop())

describe('known damage', () => {
  beforeEach(async () => {
    site.ipfs.lost.add(cid)
    await site.tracker.repair(cid)
    await site.pass(0)
  })

  it('never counts as retained', async () => {
    site.confirmed = 0
    site.allocate(cid, 'member')
    await site.pass(1_000)
    expect(await site.deviationOf(cid)).toBe('damaged')
    await site.restart()
    await site.pass(1_000)
    expect([site.ipfs.pinned.has(cid), await site.deviationOf(cid)]).toEqual([true, 'damaged'])
  })
})

it('a retained replica is dropped within 30 s after the other peers confirm theirs, however late that is', async () => {
  site.confirmed = 0
  site.allocate(cid, 'member')
  await site.pass(3_600_000, 30_000)
  expect(await site.deviationOf(cid)).toBe('retained')
  expect(site.handovers).toBeLessThanOrEqual(122)
  site.confirmed = 1
  await site.pass(30_000)
  expect(site.ipfs.pinned.size).toBe(0)
})

it('a retained replica stops counting when a read finds it damaged, and stays until its handover', async () => {
  site.confirmed = 0
  site.allocate(cid, 'member')
  await site.pass(1_000)
  await site.tracker.repair(cid)
  await site.pass(60_000)
  expect([await site.deviationOf(cid), site.ipfs.pinned.size]).toEqual(['damaged', 1])
  site.confirmed = 1
  await site.pass(30_000)
  expect([await site.deviationOf(cid), site.ipfs.pinned.size]).toEqual([undefined, 0])
})

it('a retained replica stops counting when a comparison finds that IPFS has lost it', async () => {
  site.confirmed = 0
  site.allocate(cid, 'member')
  await site.pass(1_000)
  site.ipfs.pinned.delete(cid)
  await site.tracker.verify({})
  expect(await site.deviationOf(cid)).toBe('unchecked')
})
