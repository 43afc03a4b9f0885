import { ROUTES } from '@cluster/interface/api'
import { cleanPath } from '../contract/clean-path.ts'
import { CONTENT_TYPES } from '../contract/content-types.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { RestError } from './rest-error.ts'
import { checkType } from './reverse-proxy.ts'
import { optionEntries, queryText } from './to-query.ts'
import type { TransportResponse } from './transport.ts'

export interface CatOptions extends CallOptions {
  /** The first byte to read. Default: 0. */
  readonly offset?: number | undefined
  /** The maximum number of bytes to read. */
  readonly length?: number | undefined
}

export interface DownloadOptions extends CallOptions {
  /** `car` is the DAG with the blocks along the path, `tar` its files, and `raw` its root block. */
  readonly format: 'car' | 'tar' | 'raw'
  /** Limits a `tar` to these relative paths and what is below them. */
  readonly paths?: readonly string[] | undefined
  /** A `tar` marks the entries with a block that no peer returns, and goes on (docs/reference/apis.md#damaged-content). */
  readonly skipsUnreadable?: boolean | undefined
  /** Receives the approximate number of bytes before the first chunk. */
  readonly onSize?: ((bytes: number) => void) | undefined
}

/**
 * Methods that stream content from an IPFS path, such as `/ipfs/CID/a.txt`, or from `/name/NAME/a.txt`.
 * The iteration throws if the download is cut short. Go peers respond with 404.
 */
export interface ContentCalls {
  /** Streams a file, or a part of it. An offset after the end yields nothing. */
  cat(path: string, options?: CatOptions): AsyncIterable<Uint8Array>
  /** Streams a file, a directory or any other DAG in the given format. */
  download(path: string, options: DownloadOptions): AsyncIterable<Uint8Array>
}

/**
 * Splits an IPFS path into route parameters. The path is normalized first, because peers would otherwise redirect, for
 * example on a trailing slash.
 */
export const pathParams = (path: string): Record<string, string> => {
  const [, namespace = '', ...rest] = cleanPath(path).split('/')
  return { namespace, '*': rest.join('/') }
}

async function* cat(exchange: Exchange, path: string, { offset = 0, length, signal }: CatOptions = {}) {
  for (const [name, value] of Object.entries({ offset, length: length ?? 0 }))
    if (!Number.isSafeInteger(value) || value < 0) throw new TypeError(`${name} is ${value}, but must be 0 or more`)
  if (length === 0) return
  const isRange = offset > 0 || length !== undefined
  const headers = isRange ? { range: `bytes=${offset}-${length === undefined ? '' : offset + length - 1}` } : {}
  try {
    yield* exchange.download({ signal, params: pathParams(path), headers }, (response) => {
      checkType(response, CONTENT_TYPES.file)
      if (isRange && response.status !== 206)
        throw new RestError(501, 'the server has ignored the range: check the proxy in front of the peer')
    })
  } catch (err) {
    if (!(err instanceof RestError && err.status === 416)) throw err
  }
}

function download(exchange: Exchange, path: string, options: DownloadOptions) {
  const { format, paths, skipsUnreadable, onSize, signal } = options
  const check = (response: TransportResponse) => {
    const { header } = response
    checkType(response, CONTENT_TYPES[format])
    const size = header('content-length') ?? header('x-dag-size')
    if (size !== undefined) onSize?.(Number(size))
  }
  const call = { signal, params: pathParams(path) }
  const query = optionEntries(ROUTES.tar, { skipsUnreadable })
  if (paths === undefined)
    return exchange.download({ ...call, query: queryText([['format', format], ...query]) }, check)
  if (format !== 'tar') throw new TypeError(`the format is ${format}, but must be tar to select paths`)
  const headers = { 'content-type': 'application/json' }
  return exchange.download({ ...call, query: queryText(query), headers, body: JSON.stringify({ paths }) }, check, 'tar')
}

export const contentCalls = (exchange: Exchange): ContentCalls => ({
  cat: (path, options) => cat(exchange, path, options),
  download: (path, options) => download(exchange, path, options),
})
