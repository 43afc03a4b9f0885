import { createHash, createHmac } from 'node:crypto'
import { request } from 'node:http'
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3'
import {
  type AccessToken,
  type AccountsApi,
  type AccountView,
  type Bucket,
  type BucketApi,
  type Clock,
  ClusterError,
  type Requester,
  type StoredObject,
} from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { SignatureV4 } from '@smithy/signature-v4'
import { onTestFinished } from 'vitest'
import { createS3Server } from '../src/index.ts'
import { s3Section } from '../src/section.ts'

export const credentials = { accessKeyId: 'IPFSCKEY', secretAccessKey: 'the secret of the tests' }
export const CID = 'bafkreicysg23kiwv34eg2d7qweipxwosdo2py4ldv42nbauguluen5v6am'
const token: AccessToken = { id: 'key', account: 'alice', label: '', scopes: ['read', 'add', 'unpin'], createdAt: 0 }

class Sha256 {
  readonly #inner

  constructor(key?: unknown) {
    this.#inner = key === undefined ? createHash('sha256') : createHmac('sha256', key as Uint8Array)
  }

  update(data: unknown): void {
    this.#inner.update(data as Uint8Array)
  }

  async digest(): Promise<Uint8Array> {
    return this.#inner.digest()
  }
}

/** The SDK's own signer. */
export const signer = new SignatureV4({
  credentials,
  region: 'mars-1',
  service: 's3',
  sha256: Sha256,
  uriEscapePath: false,
})

/** One bucket in memory, with only the methods that these tests of the protocol need. */
function fakeBuckets() {
  const objects = new Map<string, StoredObject & { readonly bytes: Buffer; readonly by: Requester | undefined }>()
  const buckets: Partial<BucketApi> = {
    exists: async (bucket) => ['photos', 'app', 'my.files'].includes(bucket),
    async get(bucket) {
      if (bucket !== 'photos') throw new ClusterError('BUCKET_NOT_FOUND', { bucket })
      return { name: bucket } as Bucket
    },
    async put(name, { chunks, digests }, { headers = {}, by } = {}) {
      const bytes = Buffer.concat(await Array.fromAsync(chunks))
      const object = { ...name, ...digests(), cid: CID, size: bytes.length, modifiedAt: 1_500, headers, bytes, by }
      objects.set(name.key, object)
      return object
    },
    async copy(source, name) {
      const object = { ...source, ...name, bytes: objects.get(source.key)?.bytes ?? Buffer.of(), by: undefined }
      objects.set(name.key, object)
      return object
    },
    async object(name) {
      const object = objects.get(name.key)
      if (object === undefined) throw new ClusterError('OBJECT_NOT_FOUND', name)
      return object
    },
    async *read({ key }, range) {
      yield objects.get(key)?.bytes.subarray(range?.start, range?.end) ?? new Uint8Array()
    },
    hold: () => new DisposableStack(),
    objects: async () => ({ items: [...objects.values()], prefixes: [] }),
    async delete(_bucket, keys) {
      for (const { key } of keys) objects.delete(key)
      return keys.map(() => undefined)
    },
  }
  return { objects, buckets }
}

interface Sent {
  readonly headers?: Record<string, string>
  readonly query?: Record<string, string>
  /** The headers that a proxy sets, after the request has been signed. */
  readonly changed?: Record<string, string>
}

interface Received {
  readonly status: number | undefined
  readonly headers: Record<string, unknown>
  readonly rawHeaders: readonly string[]
  readonly text: string
}

export async function startEndpoint(clock: Clock = systemClock, settings = {}) {
  const { objects, buckets } = fakeBuckets()
  const listeners = new Set<() => void>()
  const key = { problem: undefined as 'unknown' | 'revoked' | undefined, scopes: token.scopes }
  const accounts: Partial<AccountsApi> = {
    authenticateKey(id) {
      const why = id === credentials.accessKeyId ? key.problem : 'unknown'
      if (why !== undefined) throw new ClusterError('TOKEN_INVALID', { why })
      return { token: { ...token, scopes: key.scopes }, secret: credentials.secretAccessKey }
    },
    catchUp: async () => {},
    admit: async () => {},
    recordUse: () => {},
    onChange(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
  const api = { accounts: accounts as AccountsApi, viewOf: () => ({ buckets }) as AccountView }
  const server = createS3Server(
    { api, clock },
    s3Section.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...settings }),
  )
  await server.start()
  const port = Number(server.addresses[0]?.split('/').at(-1))
  const url = `http://127.0.0.1:${port}`
  const clients: S3Client[] = []
  onTestFinished(async () => {
    for (const each of clients) each.destroy()
    await server.stop()
  })

  const clientWith = (config: S3ClientConfig = {}) => {
    const client = new S3Client({ endpoint: url, region: 'mars-1', credentials, maxAttempts: 1, ...config })
    clients.push(client)
    return client
  }

  /** Starts a signed request, and leaves its body to the caller. */
  const open = async (method: string, path: string, { headers, query = {}, changed }: Sent = {}) => {
    const all = { host: `127.0.0.1:${port}`, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD', ...headers }
    const signed = await signer.sign(
      { method, protocol: 'http:', hostname: '', path, query, headers: all },
      { signingDate: new Date(clock.now()) },
    )
    const target = `${path}?${new URLSearchParams(query)}`
    const sent = { ...signed.headers, ...changed }
    const req = request({ host: '127.0.0.1', port, method, path: target, headers: sent, agent: false })
    const response = new Promise<Received>((resolve, reject) =>
      req.on('error', reject).on('response', (res) => {
        const { statusCode: status, headers, rawHeaders } = res
        res
          .toArray()
          .then((chunks) => resolve({ status, headers, rawHeaders, text: `${Buffer.concat(chunks)}` }), reject)
      }),
    )
    return { req, response }
  }

  const send = async (method: string, path: string, { body, ...sent }: Sent & { body?: string } = {}) => {
    const { req, response } = await open(method, path, sent)
    req.end(body)
    const result = await response
    return { ...result, code: /<Code>(\w+)</.exec(result.text)?.[1] }
  }

  const revoke = () => {
    key.problem = 'revoked'
    for (const listener of listeners) listener()
  }
  return { api, server, url, objects, buckets, accounts, key, revoke, client: clientWith(), clientWith, open, send }
}
