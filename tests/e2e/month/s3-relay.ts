/**
 * restic has the real clock, and a peer refuses a signature whose time is not its own. So restic talks to this relay,
 * which signs each request again with the month's time, and changes nothing else.
 */
import { createHmac, hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { errorText } from '@cluster/interface'
import aws4 from 'aws4'
import type { S3Key } from '../src/s3-cluster.ts'
import { type Request, type Response, send } from './requests.ts'

const REGION = 'us-east-1'
const IN_CHUNKS = 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD'
const CHUNK_HEADER = /^([0-9a-f]+);chunk-signature=[0-9a-f]{64}\r\n/

const stampOf = (nowMs: number): string => new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '')

export function signed(request: Request, key: S3Key, nowMs: number): Request {
  const { port, method = 'GET', path, headers } = request
  const given = { ...headers, host: `127.0.0.1:${port}`, 'x-amz-date': stampOf(nowMs) }
  return {
    ...request,
    headers: aws4.sign({ service: 's3', region: REGION, method, path, headers: given }, key).headers ?? {},
  }
}

/** The content of an `aws-chunked` body, with the empty chunk that ends it. */
function chunksOf(body: Buffer): readonly Buffer[] {
  const chunks: Buffer[] = []
  for (let at = 0; at < body.length;) {
    const [header, size = ''] = CHUNK_HEADER.exec(body.toString('latin1', at, at + 100)) ?? []
    if (header === undefined) throw new Error(`there is no chunk at ${at}`)
    const [start, length] = [at + header.length, Number.parseInt(size, 16)]
    chunks.push(body.subarray(start, start + length))
    at = start + length + 2
  }
  return chunks
}

/** Each chunk's signature depends on the one before, and the first on that of the request. */
function withChunks(request: Request, chunks: readonly Buffer[], key: S3Key, nowMs: number): Request {
  const hmac = (secret: Buffer, text: string) => createHmac('sha256', secret).update(text).digest()
  const stamp = stampOf(nowMs)
  const scope = [stamp.slice(0, 8), REGION, 's3', 'aws4_request']
  const secret = scope.reduce(hmac, Buffer.from(`AWS4${key.secretAccessKey}`))
  let signature = `${request.headers?.Authorization}`.slice(-64)
  const parts = chunks.flatMap((chunk) => {
    const lines = [
      'AWS4-HMAC-SHA256-PAYLOAD',
      stamp,
      scope.join('/'),
      signature,
      hash('sha256', ''),
      hash('sha256', chunk),
    ]
    signature = hmac(secret, lines.join('\n')).toString('hex')
    return [Buffer.from(`${chunk.length.toString(16)};chunk-signature=${signature}\r\n`), chunk, Buffer.from('\r\n')]
  })
  return { ...request, body: Buffer.concat(parts) }
}

export interface S3Object {
  readonly cid: string
  readonly data: Buffer
}

export interface S3Relay extends AsyncDisposable {
  readonly url: string
  /** What the peers have acknowledged and not been asked to delete, by the path `/BUCKET/KEY`. */
  readonly objects: ReadonlyMap<string, S3Object>
  /** The responses that restic would retry. */
  readonly failures: readonly string[]
}

export async function startS3Relay(key: S3Key, target: () => { port: number; nowMs: number }): Promise<S3Relay> {
  const objects = new Map<string, S3Object>()
  const failures: string[] = []
  const pass = async (incoming: IncomingMessage): Promise<Response> => {
    const { method = '', url: path = '' } = incoming
    const { authorization: _, ...headers } = incoming.headers
    const body = await buffer(incoming)
    const { port, nowMs } = target()
    const request = signed({ port, method, path, headers, body }, key, nowMs)
    const chunks = headers['x-amz-content-sha256'] === IN_CHUNKS ? chunksOf(body) : undefined
    const response = await send(chunks ? withChunks(request, chunks, key, nowMs) : request)
    const cid = response.headers['x-amz-meta-cid']
    if (method === 'PUT' && typeof cid === 'string') objects.set(path, { cid, data: Buffer.concat(chunks ?? [body]) })
    if (method === 'DELETE' && response.status === 204) objects.delete(path)
    if (response.status >= 500) failures.push(`${method} ${path}: ${response.status} ${response.body}`)
    return response
  }
  const server = createServer((incoming, outgoing) =>
    pass(incoming).then(
      ({ status, headers, body }) => outgoing.writeHead(status, headers).end(body),
      (err) => {
        failures.push(`${incoming.method} ${incoming.url}: ${errorText(err)}`)
        outgoing.destroy()
      },
    ),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo // it listens on TCP
  return {
    url: `http://127.0.0.1:${port}`,
    objects,
    failures,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}
