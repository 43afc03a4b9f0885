import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { TestProxy, VirtualClock } from '@cluster/testkit'
import { Webhook } from 'standardwebhooks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { eventOf } from '../src/events.ts'
import { post } from '../src/post.ts'

const secret = `whsec_${Buffer.alloc(32, 7).toString('base64')}`
const event = eventOf('pin.replicated', 'a', 0, { name: 'größe' })

async function receiver(respond: (response: ServerResponse) => void, host = '127.0.0.1') {
  const requests: { headers: IncomingHttpHeaders; body: string }[] = []
  const server = createServer(async (request, response) => {
    requests.push({ headers: request.headers, body: await text(request) })
    respond(response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  const url = `http://user:password@${host}:${(server.address() as AddressInfo).port}/hook`
  const clock = new VirtualClock(Date.now())
  return { server, requests, clock, send: () => post({ url, secret }, event, { clock, version: '1.2.3' }) }
}

test('the reference library verifies the signature, and credentials in the URL are sent', async () => {
  const { requests, send } = await receiver((response) => response.writeHead(204).end())
  await send()
  const { body = '', headers } = requests[0] ?? {}
  const verify = (payload: string) => new Webhook(secret).verify(payload, headers as Record<string, string>)
  expect(verify(body)).toEqual({ type: event.type, timestamp: '1970-01-01T00:00:00.000Z', data: { name: 'größe' } })
  expect(() => verify(`${body} `)).toThrow('signature')
  expect(headers).toMatchObject({ 'webhook-id': event.id, authorization: `Basic ${btoa('user:password')}` })
  expect(headers?.['user-agent']).toBe('ipfs-cluster-typescript/1.2.3')
})

test('an event goes through the proxy, which a failure names', async () => {
  using proxy = await TestProxy.start()
  vi.stubEnv('HTTP_PROXY', proxy.address)
  onTestFinished(() => void vi.unstubAllEnvs())
  const { requests, send } = await receiver((response) => response.writeHead(503).end(), 'hooks.test')
  await expect(send()).rejects.toThrow(`503 (through the proxy http://${proxy.address} in HTTP_PROXY)`)
  expect(requests).toHaveLength(1)
})

test.each([301, 307])('status %i is a failure, and is not followed', async (status) => {
  const { requests, send } = await receiver((response) => response.writeHead(status, { location: '/other' }).end())
  await expect(send()).rejects.toThrow(`status ${status}: redirects are not followed`)
  expect(requests).toHaveLength(1)
})

test('an endless response is cut off', async () => {
  const { send } = await receiver((response) => response.writeHead(500).write(Buffer.alloc(1 << 20)))
  await expect(send()).rejects.toThrow('status 500')
})

test('a silent endpoint times out', async () => {
  const { requests, clock, send } = await receiver(() => {})
  const failed = expect(send()).rejects.toMatchObject({ message: 'timed out after 15s', kind: 'failed' })
  await expect.poll(() => requests).toHaveLength(1)
  await clock.advance(15_000)
  await failed
})

test('a failure has the meaning of its status, and the wait that the receiver asks for', async () => {
  const { send } = await receiver((response) => response.writeHead(429, { 'Retry-After': 7 }).end())
  await expect(send()).rejects.toMatchObject({ kind: 'unavailable', retryAfterMs: 7_000 })
})

test('a receiver that drops the connection does not count as down', async () => {
  const { send } = await receiver((response) => response.destroy())
  await expect(send()).rejects.toMatchObject({ kind: 'failed' })
})

test('a refused connection is not blamed on the event', async () => {
  const { server, send } = await receiver(() => {})
  await once(server.close(), 'close')
  await expect(send()).rejects.not.toHaveProperty('kind')
})
