import { rawBlock } from '@cluster/connector-kit/testing'
import { pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { systemClock } from '@cluster/runtime'
import { FakeKubo, MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'

const cids = Array.from({ length: 100 }, (_, i) => rawBlock(`pin ${i}`).cid)
const [cid = '', next = ''] = cids
const others = Array.from({ length: 100 }, (_, i) => rawBlock(`other pin ${i}`).cid)

type Work = (kubo: KuboConnector) => Promise<unknown>

/** Unpins a CID the way a cluster peer does: only after checking that the cluster owns the pin. */
const release: Work = async (kubo) => {
  if ((await kubo.ownerOf(cid)) === 'cluster') await kubo.unpin(cid)
}

const oneByOne = async (kubo: KuboConnector, wantedAt: number) => {
  for (const [i, one] of cids.entries()) await kubo.pin(pinOf(one), { wantedAt, waiting: cids.length - 1 - i })
}

it.each<[string, { before?: Work; work: Work; lookups: number; changes: number }]>([
  ['a new pin', { work: (kubo) => kubo.pin(pinOf(cid)), lookups: 2, changes: 1 }],
  ['a new direct pin', { work: (kubo) => kubo.pin(pinOf(cid, { mode: 'direct' })), lookups: 1, changes: 1 }],
  [
    'an existing pin',
    { before: (kubo) => kubo.pin(pinOf(cid)), work: (kubo) => kubo.pin(pinOf(cid)), lookups: 1, changes: 0 },
  ],
  [
    'an update',
    {
      before: (kubo) => kubo.pin(pinOf(cid)),
      work: (kubo) => kubo.pin(pinOf(next, { pinUpdate: cid })),
      lookups: 3,
      changes: 1,
    },
  ],
  ['a hundred new pins', { work: (kubo) => kubo.pinLocal(cids), lookups: 101, changes: 1 }],
  [
    'a hundred queued new pins',
    { work: (kubo) => kubo.pinLocal(cids, { wantedAt: systemClock.monotonic() }), lookups: 2, changes: 1 },
  ],
  [
    'two hundred queued new pins',
    {
      work: async (kubo) => {
        const wantedAt = systemClock.monotonic()
        await kubo.pinLocal(cids, { wantedAt })
        await kubo.pinLocal(others, { wantedAt })
      },
      lookups: 2,
      changes: 2,
    },
  ],
  [
    'a hundred queued pins that are fetched one by one',
    { work: (kubo) => oneByOne(kubo, systemClock.monotonic()), lookups: 2 * 9 + 2, changes: 100 },
  ],
  [
    'a hundred existing pins',
    { before: (kubo) => kubo.pinLocal(cids), work: (kubo) => kubo.pinLocal(cids), lookups: 1, changes: 0 },
  ],
  [
    'a new pin among a hundred',
    {
      before: (kubo) => kubo.pinLocal(cids.toSpliced(50, 1)),
      work: (kubo) => kubo.pinLocal(cids),
      lookups: 3,
      changes: 1,
    },
  ],
  ['an unpin', { before: (kubo) => kubo.pin(pinOf(cid)), work: release, lookups: 1, changes: 1 }],
])('makes the minimum number of IPFS requests for %s', async (_, { before, work, lookups, changes }) => {
  const fake = await FakeKubo.start({ everythingExists: true })
  const config = ipfsHttpConfig.parse({ node_multiaddress: fake.api })
  const kubo = new KuboConnector({ config, clock: systemClock, log: new MemoryLogger() })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  await before?.(kubo)
  fake.counts.clear()
  await work(kubo)
  const { 'pin/ls': asked = 0, version = 0, 'config/show': configs = 0, ...changed } = Object.fromEntries(fake.counts)
  expect(Math.max(version, configs)).toBeLessThanOrEqual(1)
  expect({ lookups: asked, changes: Object.values(changed).reduce((sum, count) => sum + count, 0) }).toEqual({
    lookups,
    changes,
  })
})
