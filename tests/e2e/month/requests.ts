import { once } from 'node:events'
import { type IncomingHttpHeaders, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import { buffer } from 'node:stream/consumers'

/** Only catches hangs. */
export const PATIENCE = { timeoutMs: 90_000, intervalMs: 100 }

/** A request to a port that the lab has exposed. Unlike with `fetch`, it may set every header, as a browser does. */
export interface Request {
  readonly port: number
  readonly method?: string
  readonly path: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: Buffer
}

export interface Response {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

export async function open(
  { body, ...options }: Request,
  signal = AbortSignal.timeout(PATIENCE.timeoutMs),
): Promise<IncomingMessage> {
  const [response] = await once(request({ ...options, host: '127.0.0.1', signal, agent: false }).end(body), 'response')
  return response
}

export async function send(options: Request, signal?: AbortSignal): Promise<Response> {
  const response = await open(options, signal)
  return { status: response.statusCode ?? 0, headers: response.headers, body: await buffer(response) }
}

/** Returns the body of a request that must succeed. */
export async function bodyOf(options: Request): Promise<Buffer> {
  const { status, body } = await send(options)
  if (status !== 200) throw new Error(`${options.path} has failed with status ${status}: ${body}`)
  return body
}

export const basic = (user: string, password: string): string => `Basic ${btoa(`${user}:${password}`)}`

/** Like `Promise.all`, but leaves nothing running when it rejects. */
export async function together(...tasks: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(tasks)) if (result.status === 'rejected') throw result.reason
}
