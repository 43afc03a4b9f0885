import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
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
  const node = new EmbeddedConnector({ config, ...(clock && { clock }) })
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

it('rejects a peering address without a peer ID', () => {
  expect(() => embeddedConfig.parse({ peering: '/ip4/192.0.2.1/tcp/4001' })).toThrow('/p2p/ID')
})
