import { connectorSuite, rawBlock, stream } from '@cluster/connector-kit/testing'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { systemClock } from '@cluster/runtime'
import { eventually, Kubo, kuboMissing, MemoryLogger, skipFor } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { describe, expect, it, onTestFinished } from 'vitest'
import { burstsTo } from '../src/burst.ts'
import { notPinnedIn } from '../src/names.ts'

const missing = await kuboMissing()

it('a real Kubo answers every lookup in a burst and names each unpinned CID', skipFor(missing), async () => {
  await using kubo = await Kubo.start()
  const cids = Array.from({ length: 100 }, (_, i) => rawBlock(`pin ${i}`).cid)
  const send = burstsTo({ origin: `http://127.0.0.1:${kubo.api.split('/').at(-1)}`, socketPath: undefined }, {})
  const paths = cids.map((cid) => `/api/v0/pin/ls?stream=true&arg=${cid}&type=recursive`)
  expect([...notPinnedIn(await send(paths, new AbortController().signal))]).toEqual(cids)
})

it('a real Kubo protects blocks by an inline node, which leaves nothing behind', skipFor(missing), async () => {
  await using daemon = await Kubo.start()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  onTestFinished(() => kubo.stop())
  const before = await Array.fromAsync(kubo.pinLs())
  const blocks = [rawBlock('one'), rawBlock('two')]
  const data = dagCbor.encode({ padding: 'x'.repeat(28), links: blocks.map(({ cid }) => CID.parse(cid)) })
  expect(data).toHaveLength(128)
  const cid = CID.createV1(dagCbor.code, identity.digest(data)).toString()
  await kubo.blockPut(stream([...blocks, { cid, data }]), { pinsLast: true })
  await Array.fromAsync(kubo.repoGc())
  await kubo.unpin(cid)
  const removed = await Array.fromAsync(kubo.repoGc())
  expect(removed.map(({ key }) => key).sort()).toEqual(blocks.map((block) => block.cid).sort())
  expect(await Array.fromAsync(kubo.pinLs())).toEqual(before)
})

it('a real Kubo tells the sizes of its blocks, whether most are stored or missing', skipFor(missing), async () => {
  await using daemon = await Kubo.start()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  onTestFinished(() => kubo.stop())
  const blocks = Array.from({ length: 300 }, (_, i) => rawBlock('x'.repeat(i + 1)))
  const stored = blocks.filter((_, i) => i % 10 === 0 || (i > 60 && i < 180))
  await kubo.blockPut(stream(stored))
  const sizes = blocks.map((block) => (stored.includes(block) ? block.data.length : undefined))
  expect(await kubo.blockSizes(blocks.map(({ cid }) => cid))).toEqual(sizes)
})

it(
  'the crash of a real Kubo counts as an outage even if no call fails, and its errors do not',
  skipFor(missing),
  async () => {
    await using daemon = await Kubo.start()
    const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
    onTestFinished(() => kubo.stop())
    const { cid } = rawBlock('absent')
    for (const cids of [[cid], [cid, cid]]) await kubo.blockSizes(cids)
    await kubo.pinLsCid({ cid, maxDepth: -1 })
    await kubo.id()
    expect(kubo.outageCount()).toBe(0)
    process.kill(daemon.pid ?? Number.NaN, 'SIGKILL')
    await eventually(() => expect(kubo.outageCount()).toBeGreaterThan(0))
  },
)

describe('Kubo connector with a real Kubo', skipFor(missing), () => {
  connectorSuite(
    async ({ pinTimeoutMs }) => {
      // With Kubo's default key cache size, each repair takes seconds.
      const options = { config: { Datastore: { BlockKeyCacheSize: 1_024 } } }
      const daemons = await Promise.all([Kubo.start(options), Kubo.start(options)])
      const connect = (kubo: Kubo) => {
        const config = { ...ipfsHttpConfig.parse({ node_multiaddress: kubo.api }), pin_timeout: pinTimeoutMs }
        return new KuboConnector({ config, clock: systemClock, log: new MemoryLogger() })
      }
      const [a, b] = [connect(daemons[0]), connect(daemons[1])]
      const dispose = async () => {
        await Promise.all([a.stop(), b.stop()])
        for (const kubo of daemons) await kubo[Symbol.asyncDispose]()
      }
      return { a, b, damage: (cid: string) => daemons[0].damage(cid), [Symbol.asyncDispose]: dispose }
      // The pin timeout below must be well above 500 ms, the interval at which Kubo reports progress.
    },
    { pinTimeoutMs: 2_000 },
  )
})
