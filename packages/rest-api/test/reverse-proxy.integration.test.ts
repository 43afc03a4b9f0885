import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { createClient } from '../src/client/index.ts'

type Answer = (res: ServerResponse) => unknown

const page =
  (status: number, title: string): Answer =>
  (res) =>
    res.writeHead(status, { 'content-type': 'text/html' }).end(`<html>\r\n<head><title>${title}</title></head></html>`)
const version =
  (headers: Record<string, string>): Answer =>
  (res) =>
    res.writeHead(200, { 'content-type': 'application/json', ...headers }).end('{"version":"1"}')
const hangUp: Answer = (res) => res.destroy()
const empty: Answer = (res) => res.writeHead(200, { 'content-length': 0 }).end()
const badGateway = page(502, '502 Bad Gateway')
const proxied = version({ server: 'nginx' })
const ownRefusal: Answer = (res) =>
  res.writeHead(413, { 'content-type': 'application/json' }).end('{"code":413,"message":"too large"}')

test.each<[string, Answer, Answer, RegExp]>([
  [
    'a size limit',
    page(413, '413 Too Large'),
    proxied,
    /^413 Too Large\. A reverse proxy limits .*client_max_body_size/,
  ],
  ['a limit on waiting', page(504, '504 Time-out'), proxied, /^504 Time-out\. .*proxy_read_timeout/],
  ['a proxy that hangs up', hangUp, proxied, /socket hang up\. The peer is running.*client_body_timeout/],
  ['a proxy that reports success', empty, proxied, /the response is empty.*The peer is running.*read_body/],
  ['a proxy that blames a running peer', badGateway, proxied, /^502 Bad Gateway\. The peer is running/],
  ['a stopped peer behind a proxy', badGateway, badGateway, /^502 Bad Gateway\. .*Fix: start the peer/],
  ['a broken connection without a proxy', hangUp, version({}), /socket hang up$/],
  ["the peer's own refusal", ownRefusal, proxied, /^too large$/],
])('the error of an upload identifies %s', async (_, upload, other, message) => {
  const server = createServer((req, res) =>
    req.resume().once('end', () => (req.method === 'POST' ? upload : other)(res)),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
  const added = createClient({ host: `http://127.0.0.1:${port}` }).add({ content: new Uint8Array(10) })
  await expect(Array.fromAsync(added)).rejects.toThrow(message)
})
