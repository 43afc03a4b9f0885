import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Clock, errorText, type Logger } from '@cluster/interface'
import { writable } from '../http/stream.ts'
import { forwardsCredentials, hasBody, originForm, requestHeaders, responseHeaders } from './forwarding.ts'
import type { IpfsNode } from './ipfs-node.ts'

export interface PassThroughDeps {
  readonly node: IpfsNode
  readonly clock: Clock
  readonly logger: Logger
}

/** Returns a signal that is aborted if the client disconnects before the response is complete. */
export const clientGone = (res: ServerResponse): AbortSignal => {
  const controller = new AbortController()
  res.once('close', () => {
    if (!res.writableFinished) controller.abort()
  })
  return controller.signal
}

/** Forwards a request to the daemon. `target` replaces the path and the query. */
export const forward = (node: IpfsNode, req: IncomingMessage, signal: AbortSignal, target = req.url ?? '/') =>
  node.request({
    method: req.method ?? 'GET',
    path: originForm(target),
    headers: requestHeaders(req),
    body: hasBody(req) ? req : undefined,
    signal,
  })

/** Runs a command in the daemon on behalf of the client of `req`. */
export function askDaemon(node: IpfsNode, req: IncomingMessage, command: string, signal: AbortSignal) {
  const { authorization } = req.headers
  const headers = ['Host', 'localhost', 'Content-Length', '0']
  if (authorization !== undefined && forwardsCredentials(req)) headers.push('Authorization', authorization)
  return node.request({ method: 'POST', path: `/api/v0/${command}`, headers, signal })
}

/** Maximum length that `textOf` reads. */
const TEXT_LIMIT = 64 * 1024

export const textOf = async (response: IncomingMessage): Promise<string> => {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of response) {
    text += decoder.decode(chunk, { stream: true })
    if (text.length > TEXT_LIMIT) break
  }
  return text
}

/** Copies a body with backpressure. Cancels the daemon's response if the client disconnects. */
const copyBody = async (response: IncomingMessage, res: ServerResponse, clock: Clock): Promise<void> => {
  for await (const chunk of response) {
    if (res.destroyed) return
    if (!res.write(chunk)) await writable(res, clock)
  }
}

const trailersOf = ({ rawTrailers }: IncomingMessage): [string, string][] =>
  rawTrailers.flatMap((name, i): [string, string][] => (i % 2 === 0 ? [[name, rawTrailers[i + 1] ?? '']] : []))

/** Forwards requests and responses unchanged. */
export const createPassThrough =
  ({ node, clock, logger }: PassThroughDeps) =>
  async (req: IncomingMessage, res: ServerResponse): Promise<void> => {
    const signal = clientGone(res)
    try {
      const response = await forward(node, req, signal)
      const withBody = req.method !== 'HEAD' && response.statusCode !== 204 && response.statusCode !== 304
      const chunked = withBody && req.httpVersionMinor > 0
      res.writeHead(response.statusCode ?? 502, response.statusMessage, responseHeaders(response, chunked))
      await copyBody(response, res, clock)
      if (res.chunkedEncoding) res.addTrailers(trailersOf(response))
      res.end()
    } catch (err) {
      if (!signal.aborted) logger.warn('request to the IPFS daemon failed', { path: req.url, err: errorText(err) })
      if (res.headersSent) return void res.destroy()
      res.writeHead(502, ['Content-Length', '0'])
      res.end()
    }
  }
