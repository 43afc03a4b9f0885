import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { Webhook } from 'standardwebhooks'
import { onTestFinished } from 'vitest'

export const secret = `whsec_${randomBytes(32).toString('base64')}`

interface Received {
  readonly id: string
  readonly type: string
  readonly data: Record<string, unknown>
  readonly status: number
}

/** A receiver that verifies each signature, and responds with `status`. */
export async function startReceiver() {
  const receiver = { url: '', status: 204, received: [] as Received[] }
  const server = createServer(async (request, response) => {
    const event = new Webhook(secret).verify(await text(request), request.headers as Record<string, string>)
    const { status } = receiver
    receiver.received.push({ ...(event as Received), id: String(request.headers['webhook-id']), status })
    response.writeHead(status).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  receiver.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/path-token`
  return receiver
}
