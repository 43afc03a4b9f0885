import type { ServerResponse } from 'node:http'
import { errorText, isClusterError, jsonString, missingBlockOf } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { errorStatus } from './error-status.ts'

export const JSON_TYPE = ['Content-Type', 'application/json'] as const
/**
 * The header that announces the error trailer. Node rejects this header if the response cannot have trailers, as in
 * HTTP/1.0.
 */
export const STREAM_TRAILER = ['Trailer', 'X-Stream-Error'] as const
/** The header that carries the error code. The error body follows Go's format, which has no field for it. */
export const ERROR_CODE = 'X-Cluster-Error'

export const errorBody = (status: number, message: string): string =>
  `{"code":${status},"message":${jsonString(message)}}\n`

/**
 * Takes control of the raw response from fastify, and keeps the headers that hooks have set. This lets a streamed
 * response send one HTTP trailer per error, which `reply.send` does not support.
 */
export const hijackReply = (reply: FastifyReply): ServerResponse => {
  for (const [name, value] of Object.entries(reply.getHeaders())) {
    if (value !== undefined) reply.raw.setHeader(name, value)
  }
  return reply.hijack().raw
}

/** Writes a complete response. If `headers` includes `Trailer`, the response uses chunked encoding, as in Go. */
export const writeJson = (
  res: ServerResponse,
  status: number,
  body: string,
  headers: readonly string[] = JSON_TYPE,
): void => {
  const isChunked = status === 204 || headers.includes('Trailer')
  res.writeHead(status, isChunked ? [...headers] : [...headers, 'Content-Length', String(Buffer.byteLength(body))])
  res.end(body)
}

/** Writes an error, as `{"code":404,"message":"…"}`. */
export const writeError = (res: ServerResponse, err: unknown, headers: readonly string[] = []): void => {
  const code = isClusterError(err) ? [ERROR_CODE, err.code] : []
  const status = errorStatus(err)
  const [message, block] = [errorText(err), missingBlockOf(err)]
  const body =
    block === undefined
      ? errorBody(status, message)
      : `${JSON.stringify({ code: status, message, missing_block: block })}\n`
  writeJson(res, status, body, [...JSON_TYPE, ...code, ...headers])
}
