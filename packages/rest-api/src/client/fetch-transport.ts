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
 * The error of a request without an answer. A browser does not say whether the peer is unreachable, or does not allow
 * the page to read the answer. A `no-cors` request tells the two apart.
 */
const reasonOf = async (err: unknown, place: string): Promise<unknown> => {
  const { location } = globalThis as { location?: { readonly origin: string } }
  if (location === undefined || !(err instanceof TypeError)) return err
  const isThere = await fetch(`${place}/version`, { mode: 'no-cors' }).then(
    () => true,
    () => false,
  )
  if (!isThere) return err
  const settings = 'cors_allowed_origins, cors_allowed_methods and cors_allowed_headers of its api.restapi'
  return new TypeError(`CORS: the peer does not allow this to pages of ${location.origin}, see ${settings}`, {
    cause: err,
  })
}

/**
 * Sends requests with `fetch`, for browsers. `fetch` does not give trailers, so that an error of a Go peer at the end
 * of a list is not noticed. An upload is read completely before it is sent.
 */
export const createFetchTransport =
  (): Transport =>
  async ({ endpoint, method, path, headers, body, signal }): Promise<TransportResponse> => {
    const { protocol, hostname, port, base, libp2p } = endpoint
    if (libp2p !== undefined) throw new TypeError(`${libp2p}: a browser has no libp2p to ask with`)
    const payload = body === undefined || typeof body === 'string' ? body : await collect(body)
    const place = `${protocol}//${hostname}:${port}${base}`
    const request = { method, headers, body: payload ?? null, signal: signal ?? null }
    const res = await fetch(place + path, request).catch(async (err: unknown) => {
      throw await reasonOf(err, place)
    })
    return {
      status: res.status,
      header: (name) => res.headers.get(name) ?? undefined,
      body: read(res.body),
      trailer: () => [],
    }
  }
