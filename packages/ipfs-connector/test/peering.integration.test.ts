import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pinOf, type SearchReport } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { eventually, freePort, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'

const MISSING = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'peering-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

async function start(settings: object, clock?: VirtualClock): Promise<EmbeddedConnector> {
  const config = embeddedConfig.parse({ listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...settings })
  const node = new EmbeddedConnector({ config, clock })
  await node.start()
  onTestFinished(() => node.stop())
  return node
}

it('connects to a node in `peering` that starts later', async () => {
  const settings = { folder: await temporaryFolder(), listen_multiaddress: `/ip4/127.0.0.1/tcp/${await freePort()}` }
  const before = await start(settings)
  const { id, addresses } = await before.id()
  await before.stop()
  const clock = new VirtualClock()
  const node = await start({ folder: await temporaryFolder(), peering: addresses }, clock)
  await start(settings)
  await clock.advance(15_000)
  await eventually(async () => expect(await node.swarmPeers()).toEqual([id]), { timeoutMs: 20_000 })
})

it('says that it had nobody to ask', async () => {
  const node = await start({ folder: await temporaryFolder(), pin_timeout: '10ms' })
  await expect(node.pin(pinOf(MISSING))).rejects.toThrow(/nobody to ask.*--origins.*peering/)
})

it.each([
  ['fetching', 'tcp/PORT', undefined, { reason: 'failed', detail: expect.stringContaining('ECONNREFUSED') }],
  ['fetching', 'udp/PORT/quic-v1', undefined, { reason: 'transport' }],
  ['private', 'tcp/PORT', 'private', { reason: 'untrusted' }],
])('with the network %s, reports why an origin at %s is no source', async (network, transport, outcome, failure) => {
  const node = await start({ folder: await temporaryFolder(), network, routers: [], bootstrap: [] })
  const origin = `/ip4/127.0.0.1/${transport.replace('PORT', `${await freePort()}`)}/p2p/${MISSING}`
  const reported: SearchReport = {}
  const done = new AbortController()
  const onSearch = (report: SearchReport) => Object.assign(reported, report).origins && done.abort()
  await expect(node.pin(pinOf(MISSING, { origins: [origin] }), { onSearch, signal: done.signal })).rejects.toThrow()
  expect(reported).toEqual({ search: outcome && { outcome }, origins: [{ node: origin, ...failure }] })
})

it('fetches from an origin that is a stranger, although its first addresses are QUIC or closed', async () => {
  const origin = await start({ folder: await temporaryFolder(), network: 'public', routers: [], bootstrap: [] })
  const cid = 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq'
  await origin.blockPut(Readable.from([{ cid, data: Buffer.from('hello') }]))
  const { id, addresses } = await origin.id()
  const node = await start({ folder: await temporaryFolder(), network: 'fetching', routers: [], bootstrap: [] })
  await node.pin(
    pinOf(cid, {
      origins: [
        `/ip4/127.0.0.1/udp/1/quic-v1/p2p/${id}`,
        `/ip4/127.0.0.1/tcp/${await freePort()}/p2p/${id}`,
        ...addresses,
      ],
    }),
  )
  expect(Buffer.from(await node.blockGet(cid)).toString()).toBe('hello')
})

it('takes other nodes for strangers unless it is configured otherwise', async () => {
  const [node, other] = [
    await start({ folder: await temporaryFolder() }),
    await start({ folder: await temporaryFolder() }),
  ]
  await other.connectSwarms((await node.id()).addresses)
  await eventually(() => expect(node.access?.hasStrangers).toBe(true))
  expect([node.canSearch, node.canProvide]).toEqual([false, false])
})

it('rejects a peering address without a peer ID', () => {
  expect(() => embeddedConfig.parse({ peering: '/ip4/192.0.2.1/tcp/4001' })).toThrow('/p2p/ID')
})
