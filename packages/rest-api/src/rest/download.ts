import type { Clock, ContentFile } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { takeOver } from '../http/raw-answer.ts'
import { writable } from '../http/stream.ts'
import { ownTurn } from '../http/turns.ts'

const ALLOW_ORIGIN = 'access-control-allow-origin'

/** Content may be a web page, which must not act in the name of the API: it is only ever saved. */
const SAVED_ONLY = {
  'Content-Type': 'application/octet-stream',
  'Content-Security-Policy': "sandbox; default-src 'none'",
  'X-Content-Type-Options': 'nosniff',
}

/** RFC 8187 leaves fewer characters unescaped than `encodeURIComponent`. */
const encoded = (name: string): string =>
  encodeURIComponent(name.toWellFormed()).replace(/['()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)

/**
 * Sends a file as fast as the client takes it. A failure before the first byte is an ordinary error. After that the
 * connection breaks, so that the client cannot take a part for the whole file.
 */
export async function sendFile(
  reply: FastifyReply,
  clock: Clock,
  { name, cid, size, read }: ContentFile,
): Promise<void> {
  const chunks = read()[Symbol.asyncIterator]()
  let next = await chunks.next()
  // Even if CORS lets all sites read the pinset, they must not read the content, which may be private.
  if (reply.getHeader(ALLOW_ORIGIN) === '*') reply.removeHeader(ALLOW_ORIGIN)
  const res = takeOver(reply)
  const fileName = `filename*=UTF-8''${encoded(name || cid)}`
  res.writeHead(200, {
    ...SAVED_ONLY,
    'Content-Length': String(size),
    'Content-Disposition': `attachment; ${fileName}`,
  })
  try {
    for (; !next.done && !res.destroyed; next = await chunks.next()) {
      if (!res.write(next.value)) await writable(res, clock)
      await ownTurn()
    }
    res.end()
  } catch {
    res.destroy()
  } finally {
    await chunks.return?.()
  }
}
