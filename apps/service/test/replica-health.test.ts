import { nanosOf, type PeerWork, pinOf, TrackerStatus } from '@cluster/interface'
import { FAKE_PEER_ID, FakeClusterApi, fakeReadyStatus, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { Registry } from 'prom-client'
import { expect, it } from 'vitest'
import { registerPinGauges } from '../src/metrics/pin-gauges.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

function scraped() {
  const clock = new VirtualClock(Date.UTC(2026, 0))
  const work: PeerWork = { queued: 0, pinning: 0, failed: 2, unpinning: 0, oldest: nanosOf(clock.now()) }
  const cluster = Object.assign(new FakeClusterApi({ clock }), { work: async () => work })
  const registry = new Registry()
  registerPinGauges(registry, { cluster, clock, logger: new MemoryLogger(), state: { count: 9 } })
  const samples = async (names: RegExp) =>
    (await registry.metrics()).split('\n').filter((line) => !line.startsWith('#') && names.test(line))
  return { cluster, clock, samples }
}

it('the replica gauges have no sample before the first count, and current values afterwards', async () => {
  const { cluster, samples } = scraped()
  const names = /under_replicated|unavailable/
  expect(await samples(names)).toEqual([])
  for (const [underReplicated, unavailable] of [
    [3, 1],
    [0, 0],
  ] as const) {
    cluster.readiness = { ...fakeReadyStatus, replicas: { underReplicated, unavailable } }
    expect(await samples(names)).toEqual([
      `ipfscluster_pins_under_replicated ${underReplicated}`,
      `ipfscluster_pins_unavailable ${unavailable}`,
    ])
  }
})

it('the first scrape after a pin has failed counts it, in one pass over the statuses', async () => {
  const { cluster, samples } = scraped()
  await cluster.pin(pinOf(CID))
  expect(await samples(/pin_error/)).toEqual(['ipfscluster_pins_pin_error 0'])
  const [pinned] = (await cluster.status(CID)).peerMap.values()
  if (pinned !== undefined)
    cluster.statuses.set(CID, new Map([[FAKE_PEER_ID, { ...pinned, status: TrackerStatus.pinError }]]))
  cluster.calls.length = 0
  expect(await samples(/pin_error/)).toEqual(['ipfscluster_pins_pin_error 1'])
  expect(cluster.calls).toHaveLength(1)
})

it.each([
  ['fails', () => Promise.reject(new Error('diverged'))],
  ['hangs', () => new Promise<never>(() => {})],
])('a scrape omits only the gauges whose source %s', async (_, next) => {
  const { cluster, clock, samples } = scraped()
  await clock.advance(5_000)
  expect(await samples(/oldest/)).toEqual(['ipfscluster_pins_oldest_wait_seconds 5'])
  cluster.statusAll = () => ({ [Symbol.asyncIterator]: () => ({ next }) })
  const scraping = samples(/pin_error|failing/)
  await clock.advance(9_000)
  expect(await scraping).toEqual(['ipfscluster_pins_failing 2'])
})
