import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Clock, errorText, type Logger } from '@cluster/interface'
import { writable } from '../http/stream.ts'
import { answerHeaders, hasBody, originForm, requestHeaders } from './forwarding.ts'
import type { IpfsNode } from './ipfs-node.ts'

export interface PassThroughDeps {
  readonly node: IpfsNode
  readonly clock: Clock
  readonly logger: Logger
}

/** Fires if the client disconnects before the answer is complete. */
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

/** The most bytes that are read of an answer that is needed as a text. */
const TEXT_LIMIT = 64 * 1024

export const textOf = async (answer: IncomingMessage): Promise<string> => {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of answer) {
    text += decoder.decode(chunk, { stream: true })
    if (text.length > TEXT_LIMIT) break
  }
  return text
}

/**
 * Copies a body only as fast as the client reads it. If the client disconnects, the answer of the daemon is cancelled.
 */
export const copyBody = async (answer: IncomingMessage, res: ServerResponse, clock: Clock): Promise<void> => {
  for await (const chunk of answer) {
    if (res.destroyed) return
    if (!res.write(chunk)) await writable(res, clock)
  }
}

const trailersOf = ({ rawTrailers }: IncomingMessage): [string, string][] =>
  rawTrailers.flatMap((name, i): [string, string][] => (i % 2 === 0 ? [[name, rawTrailers[i + 1] ?? '']] : []))

/** Forwards requests and answers without a change. */
export const createPassThrough =
  ({ node, clock, logger }: PassThroughDeps) =>
  async (req: IncomingMessage, res: ServerResponse): Promise<void> => {
    const signal = clientGone(res)
    try {
      const answer = await forward(node, req, signal)
      const withBody = req.method !== 'HEAD' && answer.statusCode !== 204 && answer.statusCode !== 304
      const chunked = withBody && req.httpVersionMinor > 0
      res.writeHead(answer.statusCode ?? 502, answer.statusMessage, answerHeaders(answer, chunked))
      await copyBody(answer, res, clock)
      if (res.chunkedEncoding) res.addTrailers(trailersOf(answer))
      res.end()
    } catch (err) {
      if (!signal.aborted) logger.warn('the IPFS daemon gives no answer', { path: req.url, err: errorText(err) })
      if (res.headersSent) return void res.destroy()
      res.writeHead(502, ['Content-Length', '0'])
      res.end()
    }
  }
