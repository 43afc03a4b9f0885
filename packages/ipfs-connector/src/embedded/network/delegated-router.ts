import { buffer } from 'node:stream/consumers'
import { jsonLines } from '@cluster/runtime/text'
import type { PeerId } from '@libp2p/interface'
import { base36 } from 'multiformats/bases/base36'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import { boundAddresses } from './addresses.ts'
import { atMost, type GuardedHttp } from './guarded-http.ts'
import type { Provider, Router } from './router.ts'

const MAX_RESPONSE_BYTES = 1024 * 1024
const MAX_RECORDS = 200
/** The limit of the IPNS specification. */
const MAX_IPNS_BYTES = 10 * 1024
const NDJSON = 'application/x-ndjson'
const IPNS_RECORD = 'application/vnd.ipfs.ipns-record'

const recordSchema = z.object({ ID: z.string().regex(/^\w{1,128}$/), Addrs: z.array(z.string()).nullish() })
const records = z.array(z.unknown()).nullish()
const listSchema = z.object({ Providers: records, Peers: records })

/** A client of https://specs.ipfs.tech/routing/http-routing-v1/. */
export class DelegatedRouter implements Router {
  /** The origin, which has no credentials. */
  readonly name: string
  /** Older routers respond with 404 if they have no record, and so does any server for a wrong path. */
  isUnconfirmed = true
  readonly #base: string
  readonly #http: GuardedHttp

  constructor(url: string, http: GuardedHttp) {
    this.name = new URL(url).origin
    this.#base = `${url.replace(/(\/routing\/v1)?\/*$/, '')}/routing/v1`
    this.#http = http
  }

  findProviders(cid: CID, signal: AbortSignal): AsyncGenerator<Provider> {
    return this.#records(`providers/${cid.toV1()}`, signal)
  }

  async findPeer(id: PeerId, signal: AbortSignal): Promise<string[]> {
    const found = await Array.fromAsync(this.#records(`peers/${id.toCID()}`, signal))
    return boundAddresses(found.flatMap(({ addresses }) => addresses))
  }

  async *ipnsRecords(name: CID, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    using response = await this.#http.get(`${this.#base}/ipns/${name.toString(base36)}`, IPNS_RECORD, signal, this.name)
    // Any other content type means that there is no record.
    if (!response?.headers['content-type']?.startsWith(IPNS_RECORD)) return
    this.isUnconfirmed = false
    yield await buffer(atMost(MAX_IPNS_BYTES, response.body))
  }

  async *#records(path: string, signal: AbortSignal): AsyncGenerator<Provider> {
    using response = await this.#http.get(`${this.#base}/${path}`, `${NDJSON}, application/json`, signal, this.name)
    if (response === undefined) return
    for await (const provider of parseProviders(response.body, response.headers['content-type'])) {
      this.isUnconfirmed = false
      yield provider
    }
    this.isUnconfirmed = false
  }
}

/** Yields NDJSON records as they arrive, and skips records of unknown schemas. */
export async function* parseProviders(body: AsyncIterable<Uint8Array>, contentType = ''): AsyncGenerator<Provider> {
  const chunks = atMost(MAX_RESPONSE_BYTES, body)
  let count = 0
  for await (const record of contentType.startsWith(NDJSON) ? streamedRecords(chunks) : listedRecords(chunks)) {
    const { data } = recordSchema.safeParse(record)
    if (data !== undefined) yield { id: data.ID, addresses: boundAddresses(data.Addrs ?? []) }
    if (++count === MAX_RECORDS) return
  }
}

async function* listedRecords(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<unknown> {
  const { data } = listSchema.safeParse(jsonOf((await buffer(chunks)).toString()))
  // An empty list may be null. Without either key, this is another server's JSON.
  if (data?.Providers === undefined && data?.Peers === undefined)
    throw new Error('the response is not a list of providers')
  yield* data.Providers ?? data.Peers ?? []
}

async function* streamedRecords(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<unknown> {
  // Lines are parsed one at a time, so that those after the last record that is used cost nothing.
  for await (const lines of jsonLines(chunks, String)) for (const line of lines) yield jsonOf(String(line))
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
