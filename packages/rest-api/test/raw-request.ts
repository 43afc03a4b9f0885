import { connect } from 'node:net'

export interface RawResponse {
  status: number
  headers: [string, string][]
  body: string
  trailers: [string, string][]
  chunked: boolean
}

export interface RawRequest {
  method?: string
  path: string
  headers?: readonly (readonly [string, string])[]
  body?: string | Uint8Array | undefined
  /** Defaults to 1.1. Content-Length is set automatically for a body, and for POST, PUT and PATCH. */
  version?: '1.0' | '1.1'
}

const requestBytes = ({ method = 'GET', path, headers = [], body, version = '1.1' }: RawRequest): Buffer => {
  const bytes = Buffer.from(body ?? '')
  const withLength = body !== undefined || ['POST', 'PUT', 'PATCH'].includes(method)
  const hasHost = headers.some(([name]) => name.toLowerCase() === 'host')
  const lines = [
    `${method} ${path} HTTP/${version}`,
    ...(hasHost ? [] : ['Host: golden']),
    ...headers.map(([name, value]) => `${name}: ${value}`),
    ...(withLength ? [`Content-Length: ${bytes.length}`] : []),
  ]
  return Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`), bytes])
}

const parseHeaders = (lines: readonly string[]): [string, string][] =>
  lines.map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1).trim()])

const unchunk = (text: Buffer): { body: Buffer; trailers: [string, string][] } | undefined => {
  const parts: Buffer[] = []
  let at = 0
  for (;;) {
    const end = text.indexOf('\r\n', at)
    if (end < 0) return undefined
    const size = Number.parseInt(text.toString('latin1', at, end), 16)
    at = end + 2
    if (size === 0) {
      const stop = text.indexOf('\r\n', at) === at ? at : text.indexOf('\r\n\r\n', at)
      if (stop < 0) return undefined
      const lines = text
        .toString('utf8', at, stop)
        .split('\r\n')
        .filter((line) => line !== '')
      return { body: Buffer.concat(parts), trailers: parseHeaders(lines) }
    }
    if (text.length < at + size + 2) return undefined
    parts.push(text.subarray(at, at + size))
    at += size + 2
  }
}

/** Parses the response in `bytes`. Returns undefined while it is incomplete. */
const parseResponse = (bytes: Buffer, method: string, ended: boolean): RawResponse | undefined => {
  const headEnd = bytes.indexOf('\r\n\r\n')
  if (headEnd < 0) return undefined
  const [first = '', ...lines] = bytes.toString('utf8', 0, headEnd).split('\r\n')
  const status = Number(first.split(' ')[1])
  const headers = parseHeaders(lines)
  const header = (name: string) => headers.find(([key]) => key.toLowerCase() === name)?.[1]
  const rest = bytes.subarray(headEnd + 4)
  const chunked = header('transfer-encoding') === 'chunked'
  const response = (body: Buffer, trailers: [string, string][] = []): RawResponse => ({
    status,
    headers,
    body: body.toString(),
    trailers,
    chunked,
  })
  if (method === 'HEAD' || status === 204 || status === 304) return response(Buffer.alloc(0))
  if (chunked) {
    const whole = unchunk(rest)
    return whole === undefined ? undefined : response(whole.body, whole.trailers)
  }
  const length = header('content-length')
  if (length !== undefined) return rest.length < Number(length) ? undefined : response(rest.subarray(0, Number(length)))
  return ended ? response(rest) : undefined
}

/** Sends a request byte for byte, and reads one response as it appears on the wire. */
export const rawRequest = (target: number | string, request: RawRequest): Promise<RawResponse> =>
  new Promise((resolve, reject) => {
    const socket = typeof target === 'number' ? connect(target, '127.0.0.1') : connect(target)
    let bytes = Buffer.alloc(0)
    const check = (ended: boolean) => {
      const response = parseResponse(bytes, request.method ?? 'GET', ended)
      if (response === undefined) return ended ? reject(new Error(`no answer: ${bytes.toString()}`)) : undefined
      resolve(response)
      socket.destroy()
    }
    socket.on('data', (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk])
      check(false)
    })
    socket.on('end', () => check(true))
    socket.on('error', reject)
    socket.write(requestBytes(request))
  })

/** Go reports a failed upload in a trailer to every client. We do so only to a client that reads trailers. */
export const readingTrailers = (request: RawRequest): RawRequest => ({
  ...request,
  headers: [...(request.headers ?? []), ['TE', 'trailers']],
})
