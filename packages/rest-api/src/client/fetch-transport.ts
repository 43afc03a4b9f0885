import type { Transport, TransportResponse } from './transport.ts'

async function* read(stream: ReadableStream<Uint8Array> | null): AsyncIterable<Uint8Array> {
  if (stream === null) return
  const reader = stream.getReader()
  try {
    for (;;) {
      const { done, value } = await reader.read()
      if (done) return
      yield value
    }
  } finally {
    await reader.cancel().catch(() => undefined)
  }
}

const collect = async (body: AsyncIterable<Uint8Array>): Promise<Blob> => {
  const parts: Uint8Array<ArrayBuffer>[] = []
  for await (const part of body) parts.push(Uint8Array.from(part))
  return new Blob(parts)
}

/**
 * Explains a failed fetch. Browsers report an unreachable peer and a CORS rejection with the same error, so a `no-cors`
 * probe is used to distinguish them.
 */
const explainFetchError = async (err: unknown, baseUrl: string): Promise<unknown> => {
  const { location } = globalThis as { location?: { readonly origin: string } }
  if (location === undefined || !(err instanceof TypeError)) return err
  const isReachable = await fetch(`${baseUrl}/version`, { mode: 'no-cors' }).then(
    () => true,
    () => false,
  )
  if (!isReachable) return err
  const settings = 'cors_allowed_origins, cors_allowed_methods and cors_allowed_headers in its api.restapi section'
  return new TypeError(`CORS: the peer does not allow this request from origin ${location.origin}; see ${settings}`, {
    cause: err,
  })
}

/**
 * A `fetch` transport for browsers. `fetch` does not expose HTTP trailers, so an error that a Go peer reports at the
 * end of a streamed response goes unnoticed. Uploads are buffered in full before they are sent.
 */
export const createFetchTransport =
  (): Transport =>
  async ({ endpoint, method, path, headers, body, signal }): Promise<TransportResponse> => {
    const { protocol, hostname, port, base, libp2p } = endpoint
    if (libp2p !== undefined) throw new TypeError(`${libp2p}: libp2p addresses are not supported in browsers`)
    const payload = body === undefined || typeof body === 'string' ? body : await collect(body)
    const baseUrl = `${protocol}//${hostname}:${port}${base}`
    const request = { method, headers, body: payload ?? null, signal: signal ?? null }
    const res = await fetch(baseUrl + path, request).catch(async (err: unknown) => {
      throw await explainFetchError(err, baseUrl)
    })
    return {
      status: res.status,
      header: (name) => res.headers.get(name) ?? undefined,
      body: read(res.body),
      trailer: () => [],
    }
  }
