import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { inParallel } from '@cluster/runtime/parallel'
import aws4 from 'aws4'
import type { S3Endpoint } from '../src/s3-cluster.ts'

export const REGION = 'us-east-1'
const PART_BYTES = 8 * 2 ** 20
const PARTS_AT_ONCE = 4

const textsOf = (xml: string, tag: string): string[] =>
  Array.from(xml.matchAll(new RegExp(`<${tag}>([^<]*)`, 'g')), ([, text = '']) => text)

/**
 * A client of one bucket that signs only the head of a request. An SDK would take as much CPU time from the servers as
 * they need themselves. Keys must need no escaping.
 */
export class LightClient implements Disposable {
  readonly #endpoint: S3Endpoint
  readonly #agent = new Agent({ keepAlive: true })

  constructor(endpoint: S3Endpoint) {
    this.#endpoint = endpoint
  }

  async createBucket(): Promise<void> {
    await this.#send('PUT', '')
  }

  async put(key: string, body: Uint8Array): Promise<void> {
    await this.#send('PUT', `/${key}`, body)
  }

  async putInParts(key: string, body: Uint8Array): Promise<void> {
    const [id = ''] = textsOf(await this.#text('POST', `/${key}?uploads`), 'UploadId')
    const path = `/${key}?uploadId=${encodeURIComponent(id)}`
    const parts = Array.from({ length: Math.ceil(body.length / PART_BYTES) }, () => '')
    await inParallel([...parts.keys()], PARTS_AT_ONCE, async (n) => {
      const part = body.subarray(n * PART_BYTES, (n + 1) * PART_BYTES)
      const { headers } = await this.#send('PUT', `${path}&partNumber=${n + 1}`, part)
      parts[n] = `<Part><PartNumber>${n + 1}</PartNumber><ETag>${headers.etag}</ETag></Part>`
    })
    const list = `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`
    const result = await this.#text('POST', path, Buffer.from(list))
    // S3 may report a failure in the body of a 200.
    if (textsOf(result, 'ETag').length === 0) throw new Error(`the upload of ${key} has failed: ${result}`)
  }

  async get(key: string): Promise<readonly Buffer[]> {
    return (await this.#send('GET', `/${key}`)).chunks
  }

  /** The keys of one page of up to 1,000. */
  async list(after: string): Promise<string[]> {
    return textsOf(await this.#text('GET', `?list-type=2&start-after=${after}`), 'Key')
  }

  [Symbol.dispose](): void {
    this.#agent.destroy()
  }

  async #text(method: string, path: string, body?: Uint8Array): Promise<string> {
    return Buffer.concat((await this.#send(method, path, body)).chunks).toString()
  }

  async #send(method: string, inBucket: string, body: Uint8Array = Buffer.alloc(0)) {
    const { url, key } = this.#endpoint
    const path = `/bench${inBucket}`
    const head = { 'X-Amz-Content-Sha256': 'UNSIGNED-PAYLOAD', 'Content-Length': body.length }
    const unsigned = { service: 's3', region: REGION, host: new URL(url).host, method, path, headers: head }
    const sent = request(`${url}${path}`, { method, headers: aws4.sign(unsigned, key).headers, agent: this.#agent })
    const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage]
    const chunks: Buffer[] = []
    // An iterator would join the chunks that are waiting, which copies them.
    await once(
      response.on('data', (chunk) => chunks.push(chunk)),
      'end',
    )
    if (response.statusCode !== 200)
      throw new Error(`${method} ${url}${path}: ${response.statusCode} ${Buffer.concat(chunks)}`)
    return { headers: response.headers, chunks }
  }
}
