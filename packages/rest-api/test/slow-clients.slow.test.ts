import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { fakeApi, startServer } from './server-for-test.ts'

const CERTIFICATE = {
  ssl_cert_file: join(import.meta.dirname, 'tls/cert.pem'),
  ssl_key_file: join(import.meta.dirname, 'tls/key.pem'),
}
const SECTION = { read_header_timeout: '0.2s' }

/** Sends an incomplete request, and returns what the server sends back. */
const unfinished = async (socket: Duplex, bytes = 'GET /id HTTP/1.1\r\nHost: x\r\n'): Promise<string> => {
  socket.write(bytes)
  let text = ''
  for await (const chunk of socket) text += chunk
  return text
}

test('incomplete headers time out', async () => {
  const { port } = await startServer(fakeApi(), SECTION)
  expect(await unfinished(connect(port, '127.0.0.1'))).toMatch(/^HTTP\/1.1 408 Request Timeout\r\n/)
})

test('incomplete headers time out over TLS', async () => {
  const { port } = await startServer(fakeApi(), { ...SECTION, ...CERTIFICATE })
  const socket = connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false })
  expect(await unfinished(socket)).toMatch(/^HTTP\/1.1 408 Request Timeout\r\n/)
})

test('an idle connection to a TLS port is closed', async () => {
  const { port } = await startServer(fakeApi(), { ...SECTION, ...CERTIFICATE })
  expect(await unfinished(connect(port, '127.0.0.1'), '')).toBe('')
})

test('incomplete headers time out on an attached connection', async () => {
  const { server } = await startServer(fakeApi(), SECTION)
  const front = createServer((socket) => server.attach(socket)).listen(0, '127.0.0.1')
  await once(front, 'listening')
  onTestFinished(() => void front.close())
  const address = front.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  expect(await unfinished(connect(port, '127.0.0.1'))).toMatch(/^HTTP\/1.1 408 Request Timeout\r\n/)
})

test('an incomplete body times out if read_timeout is set', async () => {
  const { port } = await startServer(fakeApi(), { read_timeout: '0.2s' })
  const head = 'POST /peers HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{'
  expect(await unfinished(connect(port, '127.0.0.1'), head)).toMatch(/^HTTP\/1.1 408 Request Timeout\r\n/)
})

test('an idle connection is closed after idle_timeout', async () => {
  const { port } = await startServer(fakeApi(), { idle_timeout: '0.2s' })
  const text = await unfinished(connect(port, '127.0.0.1'), 'GET /version HTTP/1.1\r\nHost: x\r\n\r\n')
  expect(text).toMatch(/^HTTP\/1.1 200 OK\r\n/)
})
