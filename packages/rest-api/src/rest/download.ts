import type { Clock, ContentFile } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { hijackReply } from '../http/raw-response.ts'
import { yieldFairly } from '../http/request-scheduler.ts'
import { writable } from '../http/stream.ts'

const ALLOW_ORIGIN = 'access-control-allow-origin'

/**
 * Headers that force browsers to download a file. IPFS content may be HTML, which must never run in the API's origin.
 */
const DOWNLOAD_HEADERS = {
  'Content-Type': 'application/octet-stream',
  'Content-Security-Policy': "sandbox; default-src 'none'",
  'X-Content-Type-Options': 'nosniff',
}

/** Percent-encodes a file name for RFC 8187, which requires escaping more characters than `encodeURIComponent` does. */
const encoded = (name: string): string =>
  encodeURIComponent(name.toWellFormed()).replace(/['()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)

/**
 * Streams a file with backpressure. A failure before the first byte becomes a normal error response. A later one closes
 * the connection, so that the client cannot mistake a partial file for the whole.
 */
export async function sendFile(
  reply: FastifyReply,
  clock: Clock,
  { name, cid, size, read }: ContentFile,
): Promise<void> {
  const chunks = read()[Symbol.asyncIterator]()
  let next = await chunks.next()
  // Remove the header `Access-Control-Allow-Origin: *`. That wildcard may let any site read the pinset, but other sites
  // must not read file content, which may be private.
  if (reply.getHeader(ALLOW_ORIGIN) === '*') reply.removeHeader(ALLOW_ORIGIN)
  const res = hijackReply(reply)
  const fileName = `filename*=UTF-8''${encoded(name || cid)}`
  res.writeHead(200, {
    ...DOWNLOAD_HEADERS,
    'Content-Length': String(size),
    'Content-Disposition': `attachment; ${fileName}`,
  })
  try {
    for (; !next.done && !res.destroyed; next = await chunks.next()) {
      if (!res.write(next.value)) await writable(res, clock)
      await yieldFairly()
    }
    res.end()
  } catch {
    res.destroy()
  } finally {
    await chunks.return?.()
  }
}
