import { request } from 'node:http'
import type { Peer } from '../src/peer.ts'
import type { File } from './contents.ts'
import type { Answer } from './possible-states.ts'

/** Request timeout, longer than any delay caused by garbage collection. */
const TIMEOUT_MS = 150_000
const BOUNDARY = 'soak-boundary'

export interface Reply {
  readonly answer: Answer
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number
  readonly body: string
}

/** Sends a write request. Never rejects. */
export async function send(
  method: 'POST' | 'DELETE',
  url: string,
  signal = AbortSignal.timeout(TIMEOUT_MS),
): Promise<Reply> {
  try {
    const response = await fetch(url, { method, signal })
    const body = await response.text()
    return { answer: answerOf(response.status), status: response.status, body }
  } catch (err) {
    return lost(err)
  }
}

export async function read(peer: Peer, path: string): Promise<string> {
  const response = await fetch(`${peer.restUrl}${path}`, { signal: AbortSignal.timeout(TIMEOUT_MS) })
  const text = await response.text()
  if (!response.ok) throw new Error(`${path} on ${peer.name}: ${response.status} ${text}`)
  return text
}

/** Reads a newline-delimited JSON list. */
export async function readLines<T>(peer: Peer, path: string): Promise<readonly T[]> {
  const lines = (await read(peer, path)).split('\n').filter((line) => line !== '')
  return lines.map((line): T => JSON.parse(line))
}

/**
 * Describes when a client interrupts an upload. The client sends the fraction `part` of the body, waits for `afterMs`,
 * and disconnects.
 */
export interface Cut {
  readonly part: number
  readonly afterMs: number
}

/** Uploads files. Never rejects. */
export function upload(url: string, files: readonly File[], cut?: Cut): Promise<Reply> {
  const body = Buffer.concat([...files.flatMap(partOf), Buffer.from(`--${BOUNDARY}--\r\n`)])
  const headers = { 'Content-Type': `multipart/form-data; boundary=${BOUNDARY}`, 'Content-Length': body.length }
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  return new Promise((resolve) => {
    const sent = request(url, { method: 'POST', headers, signal }, (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (chunk) => {
        text += chunk
      })
      response.on('error', (err) => resolve(lost(err)))
      const { statusCode: status = 0 } = response
      // Treat an error response as an unknown outcome: a failed add may still have pinned some of its roots.
      response.on('end', () => resolve({ answer: status === 200 ? 'done' : 'lost', status, body: text }))
    })
    sent.on('error', (err) => resolve(lost(err)))
    if (cut === undefined) sent.end(body)
    else sent.write(body.subarray(0, body.length * cut.part), () => setTimeout(() => sent.destroy(), cut.afterMs))
  })
}

function partOf({ name, data }: File): readonly Uint8Array[] {
  const head = `Content-Disposition: form-data; name="file"; filename="${name}"\r\nContent-Type: application/octet-stream`
  return [Buffer.from(`--${BOUNDARY}\r\n${head}\r\n\r\n`), data, Buffer.from('\r\n')]
}

const lost = (err: unknown): Reply => ({ answer: 'lost', status: 0, body: String(err) })

const answerOf = (status: number): Answer => {
  if (status < 300) return 'done'
  return status < 500 ? 'refused' : 'lost'
}
