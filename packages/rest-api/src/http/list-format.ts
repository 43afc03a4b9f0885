import type { IncomingMessage, ServerResponse } from 'node:http'
import { errorText, isClusterError, missingBlockOf } from '@cluster/interface'
import { inBandError, NDJSON } from '../contract/in-band-error.ts'
import { errorStatus } from './error-status.ts'
import { JSON_TYPE, STREAM_TRAILER } from './raw-response.ts'

/** The framing of a streamed response: its headers, and how errors are reported at its end. */
export interface ListFormat {
  start(res: ServerResponse, headers?: readonly string[]): void
  end(res: ServerResponse, errors: readonly unknown[]): void
}

const NO_QUALITY = /^\s*q\s*=\s*0(\.0*)?\s*$/i

/** Whether the client accepts NDJSON, in which errors are reported in the body. */
export const wantsNdjson = ({ headers }: IncomingMessage): boolean =>
  headers.accept?.split(',').some((range) => {
    const [type = '', ...parameters] = range.split(';')
    return type.trim().toLowerCase() === NDJSON && !parameters.some((parameter) => NO_QUALITY.test(parameter))
  }) ?? false

/**
 * Encodes an error as the value of an HTTP trailer. The text is UTF-8, as in Go. Line breaks and other control
 * characters are replaced.
 */
const trailerValue = (err: unknown): string =>
  // biome-ignore lint/suspicious/noControlCharactersInRegex: headers must not contain these characters
  Buffer.from(errorText(err).replace(/[\x00-\x1f\x7f]+/g, ' ')).toString('latin1')

const addTrailers = (res: ServerResponse, values: readonly string[]): void =>
  res.addTrailers(values.map((value): [string, string] => ['X-Stream-Error', value]))

/** Resets the connection. After a normal close, the client would assume that the response is complete. */
export const resetConnection = (res: ServerResponse): void => {
  try {
    res.socket?.resetAndDestroy()
  } catch {
    res.destroy()
  }
}

/**
 * Ends a streamed response with one `X-Stream-Error` trailer per error. HTTP/1.0 has no trailers, so with that version
 * an error is signalled by resetting the connection.
 */
export const endWithTrailers = (res: ServerResponse, errors: readonly unknown[], emptyFirst: boolean): void => {
  const values = [...(emptyFirst ? [''] : []), ...errors.map(trailerValue)]
  if (!res.chunkedEncoding && errors.length > 0) {
    resetConnection(res)
    return
  }
  if (values.length > 0) addTrailers(res, values)
  res.end()
}

export const startStream = (res: ServerResponse, headers: string[]): void => {
  if (res.req.httpVersionMinor > 0) headers.push(...STREAM_TRAILER)
  res.writeHead(200, headers)
}

/**
 * Go's format for streamed responses, which reports errors as HTTP trailers. If `emptyFirst` is set, an empty trailer
 * is always sent before any error trailers.
 */
export const trailerFormat = (headers: readonly string[], emptyFirst: boolean): ListFormat => ({
  start: (res, more = []) => startStream(res, [...headers, ...more]),
  end: (res, errors) => endWithTrailers(res, errors, emptyFirst),
})

export const inBandLine = (err: unknown): string => {
  const code = isClusterError(err) ? err.code : undefined
  const error = { status: errorStatus(err), message: errorText(err), code, missingBlock: missingBlockOf(err) }
  return `${inBandError.encode(error)}\n`
}

/**
 * The NDJSON format for streamed responses. Errors are sent as the last lines of the body, and also as HTTP trailers
 * for clients that only check trailers.
 */
export const IN_BAND: ListFormat = {
  start: (res, more = []) => startStream(res, ['Content-Type', NDJSON, ...more]),
  end: (res, errors) => {
    const lines = Buffer.from(errors.map(inBandLine).join(''))
    if (res.chunkedEncoding && errors.length > 0) addTrailers(res, errors.map(trailerValue))
    res.end(lines)
  },
}

/** Picks the format from the request's `Accept` header. */
export const listFormatOf = (res: ServerResponse, emptyFirst: boolean): ListFormat =>
  wantsNdjson(res.req) ? IN_BAND : trailerFormat(JSON_TYPE, emptyFirst)
