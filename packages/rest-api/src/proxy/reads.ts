// What the commands that read content share. They read through the caller's view, wherever the blocks are held.
import type { Clock } from '@cluster/interface'
import { DOWNLOAD_HEADERS } from '../rest/download.ts'
import { sendBody } from '../rest/send-body.ts'
import type { Exchange } from './exchange.ts'
import type { ImportSettingsDeps } from './import-settings.ts'
import { pipedArguments } from './piped-arguments.ts'

/** `cat` opens all files before the response starts, and each keeps its root block in memory. */
export const PATHS_MAX = 64

export async function pathArguments(exchange: Exchange, clock: Clock, max: number): Promise<[string, ...string[]]> {
  const { parameters } = exchange
  const [first, ...more] = [...exchange.args, ...(await pipedArguments(exchange, clock))]
  if (first === undefined) return parameters.reject('argument "ipfs-path"', 'is required')
  if (more.length >= max) parameters.reject('the command', `got ${more.length + 1} paths: give at most ${max} at once`)
  return [first, ...more]
}

/** Aborts when the client disconnects, its timeout passes or its token is revoked. */
export const readSignal = (exchange: Exchange, { limit }: ImportSettingsDeps): AbortSignal =>
  AbortSignal.any([exchange.disconnected, ...(limit.signal ? [limit.signal] : [])])

interface Output {
  readonly type: string
  readonly chunks: AsyncIterable<Uint8Array>
  readonly headers: Readonly<Record<string, string>>
}

/** A failure after the first chunk breaks the connection. Kubo sends a trailer instead, which most clients ignore. */
export const sendOutput = (
  exchange: Exchange,
  { clock, logger }: ImportSettingsDeps,
  signal: AbortSignal,
  { type, chunks, headers }: Output,
): Promise<void> =>
  sendBody(
    { clock, logger, ended: signal },
    { name: exchange.args.join(' '), chunks, hasLength: 'Content-Length' in headers },
    () =>
      exchange.res.writeHead(200, [
        ...exchange.headers(type),
        ...Object.entries({ ...DOWNLOAD_HEADERS, ...headers }).flat(),
      ]),
  )
