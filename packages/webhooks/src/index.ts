/**
 * Signed notifications of a cluster peer's alerts and finished pins, as Standard Webhooks specifies.
 *
 * @example
 * ```ts
 * import { randomBytes } from 'node:crypto'
 * import { once } from 'node:events'
 * import { createServer } from 'node:http'
 * import { json } from 'node:stream/consumers'
 * import { createPeer } from '@cluster/core'
 * import { pinOf } from '@cluster/interface'
 * import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
 * import { startWebhooks, webhookKeys } from '@cluster/webhooks'
 *
 * const receiver = createServer()
 * await once(receiver.listen(0, '127.0.0.1'), 'listening')
 * const endpoint = { url: `http://127.0.0.1:${receiver.address().port}`, secret: `whsec_${randomBytes(32).toString('base64')}` }
 *
 * const config = embeddedConfig.parse({ folder: process.env.FOLDER, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
 * const peer = await createPeer({ ipfs: new EmbeddedConnector({ config }) })
 * await startWebhooks(peer, { settings: webhookKeys.parse({ webhooks: [endpoint] }) })
 *
 * const [[request, response]] = await Promise.all([once(receiver, 'request'), peer.cluster.pin(pinOf('bafkqabtimvwgy3yk'))])
 * console.log((await json(request)).type) // pin.replicated
 * response.end()
 * await peer.stop()
 * receiver.close()
 * ```
 */

export type { WebhookCounts } from './dispatcher.ts'
export { type WebhookSettings, webhookKeys } from './section.ts'
export { startWebhooks, type Webhooks, type WebhooksOptions } from './webhooks.ts'
