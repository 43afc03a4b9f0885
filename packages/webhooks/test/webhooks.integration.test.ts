import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { createPeer, type PeerOptions } from '@cluster/core'
import { pinOf } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { expect, onTestFinished, test } from 'vitest'
import { startWebhooks, webhookKeys } from '../src/index.ts'

const cid = 'bafkqabtimvwgy3yk'
const replicated = { type: 'pin.replicated', data: { cid, replicas: { confirmed: 1, required: 1 } } }

async function setUp() {
  const folder = await mkdtemp(join(tmpdir(), 'webhooks-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const receiver = { status: 204, events: [] as unknown[] }
  const server = createServer(async (request, response) => {
    const event = await json(request)
    if (receiver.status === 204) receiver.events.push(event)
    response.writeHead(receiver.status).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const webhooks = [{ url, secret: `whsec_${'A'.repeat(32)}` }]
  const config = embeddedConfig.parse({ folder: join(folder, 'ipfs'), listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
  const start = async (options: Pick<PeerOptions, 'folder' | 'healthFacts'> = {}) => {
    const peer = await createPeer({ ipfs: new EmbeddedConnector({ config }), ...options })
    onTestFinished(() => peer.stop())
    return peer
  }
  return { folder, receiver, settings: webhookKeys.parse({ webhooks }), start }
}

test('a library peer without a folder delivers an event', async () => {
  const { receiver, settings, start } = await setUp()
  const peer = await start()
  const webhooks = await startWebhooks(peer, { settings })
  await peer.cluster.pin(pinOf(cid))
  await expect.poll(() => webhooks.counts()).toMatchObject([{ delivered: 1, queued: 0 }])
  expect(receiver.events).toMatchObject([replicated])
})

test('webhooks stop with their peer, and resume from its folder', async () => {
  const { folder, receiver, settings, start } = await setUp()
  receiver.status = 503
  const first = await start({ folder })
  await startWebhooks(first, { settings })
  await first.cluster.pin(pinOf(cid))
  await first.stop()
  receiver.status = 204
  await startWebhooks(await start({ folder }), { settings })
  await expect.poll(() => receiver.events).toMatchObject([replicated])
})

test('a failed start can be repeated, but a successful one cannot', async () => {
  const { folder, settings, start } = await setUp()
  const peer = await start()
  const file = join(folder, 'file')
  await writeFile(file, '')
  await expect(startWebhooks(peer, { settings, folder: file })).rejects.toMatchObject({ code: 'DISK_FAILED' })
  await startWebhooks(peer, { settings })
  await expect(startWebhooks(peer, { settings })).rejects.toMatchObject({ code: 'BAD_REQUEST' })
})

test('nothing is opened for a peer that has stopped', async () => {
  const { folder, settings, start } = await setUp()
  const peer = await start({ folder })
  await peer.stop()
  await startWebhooks(peer, { settings })
  expect(existsSync(join(folder, 'webhooks'))).toBe(false)
})

test('the option `healthFacts` and a disabled endpoint become conditions of the peer', async () => {
  const { receiver, settings, start } = await setUp()
  const peer = await start({ healthFacts: async () => ({ certificates: [{ api: 'restapi', expiresMs: 0 }] }) })
  await startWebhooks(peer, { settings: { ...settings, webhook_alert_delay: 1 } })
  const expiring = { name: 'ClusterCertificateExpiring', severity: 'warning', fix: expect.stringContaining('Renew') }
  await expect.poll(() => receiver.events).toMatchObject([{ type: 'alert.firing', data: expiring }])
  receiver.status = 410
  await peer.cluster.pin(pinOf(cid))
  await expect
    .poll(async () => (await peer.cluster.overview()).conditions)
    .toMatchObject([expiring, { name: 'ClusterWebhookDisabled' }])
})
