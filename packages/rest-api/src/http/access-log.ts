import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Clock, type Logger, TOKEN_PREFIX } from '@cluster/interface'
import { userOf } from './request-info.ts'
import { RotatedFile } from './rotated-file.ts'
import { TrackedResponse } from './tracked-response.ts'

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const pad2 = (value: number): string => String(value).padStart(2, '0')

/** Formats a time as `24/Nov/2026:06:32:31 +0000`. */
const logTime = (ms: number): string => {
  const t = new Date(ms)
  const time = [t.getUTCHours(), t.getUTCMinutes(), t.getUTCSeconds()].map(pad2).join(':')
  return `${pad2(t.getUTCDate())}/${MONTHS[t.getUTCMonth()]}/${t.getUTCFullYear()}:${time} +0000`
}

export interface AccessLog {
  /** Logs the request once its response is complete. */
  watch(req: IncomingMessage, res: ServerResponse): void
  close(): Promise<void>
}

interface Finished {
  host: string
  method: string
  url: string
  protocol: string
  status: number
  bytes: number
  user: string | undefined
  seconds: number
}

/** Escapes quotation marks in a URL, as Go and Apache do. */
const quoted = (url: string): string => url.replace(/["\\]/g, '\\$&')

/** URL-encodes the username, because a space in the name would be read as a field separator in the log line. */
const userField = (user = '-'): string => encodeURI(user) || '-'

/** A line in Apache's Common Log Format, followed by the request duration in seconds. */
const commonLine = (r: Finished, now: number): string =>
  `${r.host} - ${userField(r.user)} [${logTime(now)}] "${r.method} ${quoted(r.url)} ${r.protocol}" ${r.status} ${r.bytes} ` +
  `${r.seconds.toFixed(3)}\n`

/** No route takes a token in its URL, but a user may put it there by mistake. */
const ACCESS_TOKEN = new RegExp(`${TOKEN_PREFIX}[\\w-]+`, 'g')
/** Anyone who has a presigned URL of S3 can repeat its request. */
const SIGNATURE = /(?<=[?&](?:X-Amz-)?Signature=)[^&]+/g

const watcher =
  (clock: Clock, finished: (request: Finished) => void) =>
  (req: IncomingMessage, res: ServerResponse): void => {
    const url = (req.url ?? '').replace(ACCESS_TOKEN, `${TOKEN_PREFIX}REDACTED`).replace(SIGNATURE, 'REDACTED')
    const host = req.socket.remoteAddress ?? '@'
    const startedAt = clock.monotonic()
    res.once('close', () =>
      finished({
        host,
        method: req.method ?? '',
        url,
        protocol: `HTTP/${req.httpVersion}`,
        status: res.statusCode,
        bytes: res instanceof TrackedResponse ? res.bodyBytes : 0,
        user: userOf(req),
        seconds: (clock.monotonic() - startedAt) / 1_000,
      }),
    )
  }

/**
 * Creates the access log. Requests are logged to `file`, or to `logger` at debug level if `file` is undefined. Throws
 * if the file cannot be opened.
 */
export const createAccessLog = async (file: string | undefined, clock: Clock, logger: Logger): Promise<AccessLog> => {
  if (file === undefined) {
    const log = watcher(clock, (request) => logger.debug('request', { ...request }))
    return { watch: (req, res) => void (logger.debugEnabled() && log(req, res)), close: async () => {} }
  }
  const out = await RotatedFile.open(file, clock, logger)
  return {
    watch: watcher(clock, (request) => out.write(commonLine(request, clock.now()))),
    close: () => out.close(),
  }
}
