import { once } from 'node:events'
import { connect } from 'node:net'

/** The result of a closed-loop load test, in which each connection sends one request at a time. */
export interface Load {
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly count: number
}

export interface LoadOptions {
  readonly url: string
  readonly method?: 'GET' | 'POST'
  readonly connections: number
  readonly authorization?: string
  /** The `Host` header. */
  readonly host?: string
  /** The load stops after this time, after `count` requests, or when `signal` aborts. */
  readonly seconds?: number
  readonly count?: number
  readonly signal?: AbortSignal
  /** Path and query of the nth request. */
  path(n: number): string
}

const HEAD_END = '\r\n\r\n'
const LAST_CHUNK = '0\r\n'

/**
 * Generates load over raw sockets, because an HTTP client would take CPU time from the servers on the same cores.
 * Throws on any status other than 200.
 */
export async function load(options: LoadOptions): Promise<Load> {
  const times: number[] = []
  let next = 0
  const from = performance.now()
  const { seconds: limit = Number.POSITIVE_INFINITY, count = Number.POSITIVE_INFINITY } = options
  const isDone = () => performance.now() > from + limit * 1000 || next >= count || options.signal?.aborted === true
  const credentials = options.authorization === undefined ? '' : `Authorization: ${options.authorization}\r\n`
  const exchange = async () => {
    const { hostname, port } = new URL(options.url)
    const socket = connect(Number(port), hostname).setNoDelay()
    await once(socket, 'connect')
    let sent = 0
    let response = ''
    const send = () => {
      sent = performance.now()
      socket.write(
        `${options.method ?? 'GET'} ${options.path(next++)} HTTP/1.1\r\nHost: ${options.host ?? 'bench'}\r\n${credentials}Content-Length: 0\r\n\r\n`,
      )
    }
    socket.setEncoding('latin1').on('data', (text: string) => {
      response += text
      if (!isComplete(response)) return
      if (!response.startsWith('HTTP/1.1 200 ')) return void socket.destroy(new Error(response.slice(0, 500)))
      times.push(performance.now() - sent)
      response = ''
      if (isDone()) socket.destroy()
      else send()
    })
    send()
    await once(socket, 'close')
  }
  await Promise.all(Array.from({ length: Math.min(options.connections, count) }, exchange))
  const seconds = (performance.now() - from) / 1000
  const sorted = times.sort((a, b) => a - b)
  const at = (share: number): number =>
    sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN
  return { perSecond: sorted.length / seconds, p50Ms: at(0.5), p99Ms: at(0.99), count: sorted.length }
}

/** Whether a non-pipelined response is complete. Supports Content-Length and chunked encoding with trailers. */
function isComplete(response: string): boolean {
  const head = response.indexOf(HEAD_END)
  if (head < 0) return false
  const length = /\r\ncontent-length: (\d+)/i.exec(response.slice(0, head))?.[1]
  if (length !== undefined) return response.length >= head + HEAD_END.length + Number(length)
  return response.endsWith(HEAD_END) && response.lastIndexOf(LAST_CHUNK) > head
}

/**
 * Reads a whole streamed response that has one item per line. Returns the duration, the line count and the time to
 * first byte.
 */
export async function list(url: string): Promise<{ seconds: number; lines: number; firstByteMs: number }> {
  const { hostname, port, pathname, search } = new URL(url)
  const socket = connect(Number(port), hostname)
  const from = performance.now()
  let firstByteMs = 0
  let lines = 0
  let last = ''
  let before: number | undefined
  socket.write(`GET ${pathname}${search} HTTP/1.1\r\nHost: bench\r\nConnection: close\r\n\r\n`)
  socket.on('data', (bytes: Buffer) => {
    firstByteMs ||= performance.now() - from
    // Don't count the newlines of the chunk framing, which follow a carriage return.
    for (let at = bytes.indexOf(10); at >= 0; at = bytes.indexOf(10, at + 1))
      if ((at === 0 ? before : bytes[at - 1]) !== 13) lines++
    before = bytes.at(-1)
    last = (last + bytes.toString('latin1')).slice(-200)
  })
  await once(socket, 'close')
  if (!/\r\nX-Stream-Error: \r\n\r\n$/i.test(last))
    throw new Error(`the list of ${url} ends with ${JSON.stringify(last)}`)
  return { seconds: (performance.now() - from) / 1000, lines, firstByteMs }
}
