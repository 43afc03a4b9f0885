import { finished } from 'node:stream/promises'
import { connectTo } from './connections.ts'
import type { Endpoint } from './endpoint.ts'

/** An answer of Kubo with one line has 500 bytes, headers included. */
const ANSWER_BYTES_MAX = 8 * 1024

/** Gives the text of all answers, headers included. Some may be missing. */
export type SendBurst = (paths: readonly string[], signal: AbortSignal) => Promise<string>

/**
 * Sends many requests with one write, on a connection that the last of them closes (RFC 9112, section 9.3.2). The answers are
 * not taken apart, which would take most of the processor time. So this is only for requests that change nothing, and whose
 * answers name their subject. The caller asks in the usual way for each answer that it does not find.
 */
export function burstsTo(endpoint: Endpoint, headers: Readonly<Record<string, string>>): SendBurst {
  const lines = Object.entries({ host: new URL(endpoint.origin).host, 'content-length': '0', ...headers })
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('')
  return async (paths, signal) => {
    const socket = connectTo(endpoint, signal)
    socket.write(`${paths.map((path) => `POST ${path} HTTP/1.1\r\n${lines}`).join('\r\n')}connection: close\r\n\r\n`)
    let text = ''
    socket.on('data', (chunk: Buffer) => {
      text += chunk.toString('latin1')
      if (text.length > paths.length * ANSWER_BYTES_MAX) socket.destroy()
    })
    await finished(socket)
    return text
  }
}
