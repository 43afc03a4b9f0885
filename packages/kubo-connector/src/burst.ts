import { finished } from 'node:stream/promises'
import { clientOf } from './connections.ts'
import type { Endpoint } from './endpoint.ts'

/** Size limit per response. A one-line response from Kubo is 500 bytes, including headers. */
const MAX_RESPONSE_BYTES = 8 * 1024

/** Returns the raw text of all responses, including headers. Some responses may be missing. */
export type SendBurst = (paths: readonly string[], signal: AbortSignal) => Promise<string>

/**
 * Returns a function that pipelines many HTTP requests in one write (RFC 9112, section 9.3.2). The last request closes
 * the connection. The responses are returned as raw text, because parsing them would take most of the CPU time. Use
 * this only for read-only requests, and only if each response identifies its request, for example by a CID. The caller
 * falls back to a normal request for each response that it cannot find in the text.
 */
export function burstsTo(endpoint: Endpoint, headers: Readonly<Record<string, string>>): SendBurst {
  const lines = Object.entries({ host: new URL(endpoint.origin).host, 'content-length': '0', ...headers })
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('')
  return async (paths, signal) => {
    const socket = clientOf(endpoint, signal).connectDirectly()
    // Forward proxies do not pipeline POST requests.
    if (socket === undefined) return ''
    socket.write(`${paths.map((path) => `POST ${path} HTTP/1.1\r\n${lines}`).join('\r\n')}connection: close\r\n\r\n`)
    let text = ''
    socket.on('data', (chunk: Buffer) => {
      text += chunk.toString('latin1')
      if (text.length > paths.length * MAX_RESPONSE_BYTES) socket.destroy()
    })
    await finished(socket)
    return text
  }
}
