import { createHmac } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { urlToHttpOptions } from 'node:url'
import { type AbortOptions, type Clock, errorText } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { HttpClient, retryAfterOf } from '@cluster/runtime/http'
import type { WebhookEvent } from './events.ts'
import { DeliveryError, kindOfStatus } from './failure.ts'
import type { Endpoint } from './section.ts'

const TIMEOUT_MS = 15_000
/** A response is only read so that its connection can be used again. */
const RESPONSE_BYTES_MAX = 64 << 10

/** Idle connections close by themselves, so a client needs no cleanup. */
const POOL = { keepAlive: true, timeout: 5_000 }
const clients = new WeakMap<Endpoint, HttpClient>()

/**
 * Makes one attempt to deliver an event, signed as Standard Webhooks specifies. Throws DeliveryError unless the status
 * is 2xx. Any other error means that the endpoint could not be reached.
 */
export async function post(
  endpoint: Endpoint,
  { id, body }: Pick<WebhookEvent, 'id' | 'body'>,
  { clock, version, ...options }: { readonly clock: Clock; readonly version: string } & AbortOptions,
): Promise<void> {
  const timestamp = Math.floor(clock.now() / 1000)
  const key = Buffer.from(endpoint.secret.slice('whsec_'.length), 'base64')
  const target = new URL(endpoint.url)
  const { auth } = urlToHttpOptions(target)
  const headers = {
    ...(auth && { authorization: `Basic ${Buffer.from(auth).toString('base64')}` }),
    'content-type': 'application/json',
    'user-agent': `ipfs-cluster-typescript/${version}`,
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')}`,
  }
  const client = clients.getOrInsertComputed(endpoint, () => new HttpClient(target.origin, { pool: POOL }))
  let isSent = false
  const send = ({ signal }: { signal: AbortSignal }) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const sent = client.request({ method: 'POST', path: target.pathname + target.search, headers, signal })
      sent.on('response', (response) => {
        let bytes = 0
        response.on('data', (chunk: Buffer) => {
          bytes += chunk.length
          if (bytes > RESPONSE_BYTES_MAX) response.destroy()
        })
        response.on('close', () => resolve(response))
      })
      sent.on('error', reject).end(body, () => {
        isSent = true
      })
    })
  const response = await within(clock, TIMEOUT_MS, options, send).catch((err: unknown) => {
    // Once the receiver has the event, the event itself may be why it hangs or drops the connection.
    throw isSent ? new DeliveryError(errorText(err), 'failed') : err
  })
  const status = response.statusCode ?? 0
  if (status >= 200 && status < 300) return
  const hint = status >= 300 && status < 400 ? ': redirects are not followed, so configure the final URL' : ''
  const message = `the endpoint responded with status ${status}${client.via}${hint}`
  throw new DeliveryError(message, kindOfStatus(status), retryAfterOf(response.headers, clock.now()))
}
