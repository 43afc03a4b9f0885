import { ClusterError, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { expect, it, onTestFinished } from 'vitest'
import { Site } from '../support/site.ts'

/** Pins that a member holds, as for a peer that has just joined. The first requests take a second. */
async function joinWith(count: number, sizeOf: (index: number) => number | undefined) {
  const site = await Site.start()
  onTestFinished(() => site.tracker.stop())
  const cids = Array.from({ length: count }, (_, i) => site.onMember(`pin ${i}`))
  for (const [i, cid] of cids.entries()) {
    const size = sizeOf(i)
    if (size !== undefined) site.sizes.set(cid, size)
  }
  const pinAll = async () => {
    const released = Promise.withResolvers<void>()
    const pin = site.ipfs.pin.bind(site.ipfs)
    site.ipfs.pin = async (...args) => (args[1]?.isOffline ? pin(...args) : released.promise.then(() => pin(...args)))
    site.pin(...cids)
    await site.pass(1_000, 50)
    released.resolve()
    await site.pass(2_000, 50)
    return [...(await site.deviations()).keys()]
  }
  return { site, cids, pinAll }
}

it('fetches small pins that wait for a member together', async () => {
  const { site, pinAll } = await joinWith(200, () => 10_000)
  expect(await pinAll()).toEqual([])
  expect(site.fetchedTogether.length).toBeLessThanOrEqual(3)
  expect(site.ipfs.fetches).toHaveLength(20)
})

it('fetches a refused pin neither in a batch nor alone', async () => {
  const { site, cids, pinAll } = await joinWith(100, () => 10_000)
  const refused = cids[50] ?? ''
  site.refusals.set(refused, new ClusterError('BACKUPS_EXPOSED', { why: 'refused' }))
  expect(await pinAll()).toEqual([refused])
  expect(site.fetchedTogether).toHaveLength(1)
  expect([...site.fetchedTogether.flat(), ...site.ipfs.fetches]).not.toContain(refused)
})

it('fetches a pin alone if it is large, or its size is unknown', async () => {
  const { site, cids, pinAll } = await joinWith(100, (i) => (i === 50 ? 1e9 : i === 51 ? undefined : 10_000))
  expect(await pinAll()).toEqual([])
  expect(site.ipfs.fetches.slice(20)).toEqual(cids.slice(50, 52))
})

it('fetches a large pin while the small ones of its batch are on their way', async () => {
  const { site, cids, pinAll } = await joinWith(100, (i) => (i === 20 || i === 50 ? 1e9 : 10_000))
  site.arrival = () => pause(site.clock, 4_000)
  expect(await pinAll()).toHaveLength(78)
  expect(site.ipfs.fetches.slice(20)).toEqual([cids[20], cids[50]])
  await site.pass(4_000, 500)
  expect(await site.deviations()).toEqual(new Map())
})

it('offers a download all members that have reported the pin', async () => {
  const { site, cids, pinAll } = await joinWith(100, (i) => (i === 50 ? 1e9 : 10_000))
  site.members = ['member', 'empty', 'hung', 'member 2']
  await pinAll()
  for (const pin of [cids[0], cids[50], undefined]) expect(site.holders.get(pin)?.()).toEqual(['member', 'member 2'])
})

it('fetches each pin alone after their batch has failed', async () => {
  const { site, cids, pinAll } = await joinWith(100, () => 10_000)
  site.ipfs.fetchable.delete(cids[50] ?? '')
  expect(await pinAll()).toEqual([cids[50]])
  expect(site.fetchedTogether).toHaveLength(1)
})

it('fetches a batch again without asking the members, after IPFS has connected to one', async () => {
  const { site, pinAll } = await joinWith(100, () => 10_000)
  site.arrival = () => pause(site.clock, 2_500)
  await pinAll()
  site.isMemberDown = true
  site.arrival = async () => {}
  site.ipfs.fetchable.clear()
  site.tracker.restartSearches()
  await site.pass(1_000, 50)
  expect(site.fetchedTogether.map(({ length }) => length)).toEqual([80, 80])
})

it.each([
  ['lets a download go on', 1n, 1],
  ['restarts a download whose pin is newer', 2n, 2],
])('a comparison with the pinset %s', async (_, seconds, attempts) => {
  const { site } = await joinWith(0, () => undefined)
  const pin = { ...pinOf(site.nowhere('slow')), timestamp: 10n ** 9n }
  site.state.pin(pin)
  await site.pass(500, 50)
  site.state.replace([{ ...pin, timestamp: seconds * 10n ** 9n }])
  await site.pass(500, 50)
  expect(site.ipfs.fetches).toHaveLength(attempts)
})
