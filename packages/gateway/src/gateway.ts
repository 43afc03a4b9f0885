import { setMaxListeners } from 'node:events'
import type { ServerResponse } from 'node:http'
import { type Clock, type GatewaySource, isClusterError, type Logger, type Tracing } from '@cluster/interface'
import type { HttpService } from '@cluster/rest-api'
import { createFastifyHandler, createHttpService, httpSettingsOf } from '@cluster/rest-api/serving'
import { silentLogger, systemClock } from '@cluster/runtime'
import { ReadBudget } from '@cluster/runtime/read-budget'
import type { FastifyPluginAsync } from 'fastify'
import { type Answer, type ResponseKind, refusal, refusalOf, withHeaders } from './answer.ts'
import { contentAnswer, createRedirectsCache } from './content.ts'
import { DagCache, DagReader } from './dag-reader.ts'
import { ipfsUriHeader } from './ipfs-uri.ts'
import { isProbe, READY } from './probe.ts'
import { isOnlyIfCached, parseRequest } from './request.ts'
import { createRouter } from './routing.ts'
import { type GatewayConfig, gatewaySection } from './section.ts'
import { CORS_HEADERS, METHODS, type SendDeps, send } from './send.ts'
import { siteAnswer } from './site.ts'
import { SiteDelivery } from './site-delivery.ts'
import { completeSource, type Source } from './source.ts'

/** A response that has ended, completely or not. */
export interface ResponseRecord {
  /** 499 if the client left before the response started. */
  readonly status: number
  readonly kind: ResponseKind
  /** The bytes of the body that were written. */
  readonly bytes: number
  readonly firstByteSeconds: number
  readonly seconds: number
}

export interface GatewayDeps<S extends Source = GatewaySource> {
  /** Needs `get` or `open`, and uses `open` if it has both. Sites and the denylist are optional. */
  readonly source: S
  /** Frees the blocks from the source's `readAhead` once they are sent. Set it only for a peer's own `gatewaySource`. */
  readonly releasesRuns?: boolean
  /** Default: nothing is logged. */
  readonly logger?: Logger
  readonly clock?: Clock
  readonly tracing?: Tracing | undefined
  /** Called after each response, except for those to OPTIONS. */
  readonly onResponse?: ((record: ResponseRecord) => void) | undefined
}

export interface GatewayOptions {
  /** Base directory for relative paths in the configuration. */
  readonly folder?: string
  /** The name of the configuration's section in error messages. Default: `gateway`. */
  readonly section?: string
}

const CLIENT_LEFT = 499
/** What each of `max_concurrent_requests` adds to the budget: an archive of default chunks, with their framing. */
const REQUEST_BYTES = 1537 << 10
/** Shared, because the default reason of an abort captures a stack trace for each request. */
const CLOSED = new DOMException('the response has ended', 'AbortError')

/** The kernel's buffers hide the progress of a slow client for many seconds. */
const STALLED_MS = 60_000

/** Disconnects one client that has stopped reading. A paused video stays for as long as nobody needs its memory. */
function dropStalled(wroteAt: ReadonlyMap<ServerResponse, number>, now: number): void {
  for (const [res, at] of wroteAt)
    if (now - at >= STALLED_MS && res.writableLength > 0 && !res.destroyed) return void res.destroy()
}

function createHandler(deps: GatewayDeps & SendDeps, config: GatewayConfig) {
  const { source, clock, logger, onResponse, releasesRuns } = deps
  const route = createRouter(source, config)
  const budgetBytes = config.max_concurrent_requests * REQUEST_BYTES
  const reading = { source, cache: new DagCache(), budget: new ReadBudget(clock), budgetBytes, releasesRuns }
  const redirects = createRedirectsCache()
  const delivery = new SiteDelivery()
  const wroteAt = new Map<ServerResponse, number>()

  return async (url: string, res: ServerResponse): Promise<void> => {
    // Only `close` returns a response's bytes to the budget.
    if (res.destroyed) return
    const { headers, method = '' } = res.req
    const control = new AbortController()
    const { signal } = control
    const startedAt = clock.monotonic()
    let firstByteAt: number | undefined
    let kind: ResponseKind = 'error'
    let bytes = 0
    res.once('close', () => {
      // This also cancels the blocks that were requested ahead.
      control.abort(CLOSED)
      wroteAt.delete(res)
      const now = clock.monotonic()
      const times = { firstByteSeconds: ((firstByteAt ?? now) - startedAt) / 1000, seconds: (now - startedAt) / 1000 }
      onResponse?.({ status: firstByteAt === undefined ? CLIENT_LEFT : res.statusCode, kind, bytes, ...times })
    })
    const onWrite = (written: number) => {
      firstByteAt ??= clock.monotonic()
      bytes += written
      if (written > 0 && !signal.aborted) wroteAt.set(res, clock.monotonic())
    }
    /** Once the root is known, redirects and errors name the content too. */
    let named: Answer['headers'] = {}
    const respond = (answer: Answer, isIsolated = false, dag?: DagReader) => {
      kind = answer.kind
      return send(deps, res, withHeaders(answer, named), {
        isIsolated,
        onWrite,
        reserve: (copies) => dag?.reserve(copies),
      })
    }

    const isLocal = isOnlyIfCached(headers)
    try {
      if (!METHODS.includes(method))
        return await respond(withHeaders(refusal(405, 'the gateway is read-only'), { Allow: METHODS.join(', ') }))
      // Without its denylist, the gateway serves nothing.
      if (isProbe(url, headers)) return await source.denylist({ signal }).then(() => respond(READY))
      const request = parseRequest(url, headers, config.ssl_cert_file !== '')
      const target = await route(request, signal)
      if ('status' in target) return await respond(target)
      named = ipfsUriHeader(request, target)
      // Each block that is read ahead may listen.
      setMaxListeners(0, signal)
      const dag = await DagReader.open(reading, target, { format: request.formats[0], isLocal, signal })
      const context = { request, target, dag, clock }
      const answer =
        target.origin === 'site'
          ? delivery.answer(context, () => siteAnswer(context, redirects))
          : contentAnswer(context, redirects)
      await respond(await answer, target.origin !== 'path', dag)
    } catch (err) {
      if (signal.aborted) return
      const answer = refusalOf(err, isLocal)
      if (answer.status === 429) dropStalled(wroteAt, clock.monotonic())
      if (answer.status >= 500) logger[isClusterError(err) ? 'debug' : 'warn']('cannot serve a request', { url, err })
      await respond(answer)
    }
  }
}

/** Creates a gateway. It listens after `start`. If that throws (PORT_IN_USE, CONFIG_INVALID), no listener stays open. */
export function createGateway(
  deps: GatewayDeps<Source>,
  config: GatewayConfig = gatewaySection.parse({}),
  { folder = '.', section = 'gateway' }: GatewayOptions = {},
): HttpService {
  const { logger = silentLogger, clock = systemClock, tracing } = deps
  const plugin: FastifyPluginAsync = async (app) => {
    const ending = new AbortController()
    setMaxListeners(0, ending.signal)
    const handle = createHandler(
      { ...deps, source: completeSource(deps.source, config), logger, clock, ended: ending.signal },
      config,
    )
    app.addHook('preClose', async () => ending.abort())
    // A hook and not a route, because it answers every method, and before fastify would read a body.
    app.addHook('onRequest', ({ method, originalUrl }, reply) => {
      const res = reply.hijack().raw
      if (method === 'OPTIONS') res.writeHead(204, { ...CORS_HEADERS, 'Access-Control-Max-Age': '86400' }).end()
      else handle(originalUrl, res).catch(() => res.destroy())
    })
    app.setNotFoundHandler(() => {})
  }
  const settings = httpSettingsOf(config, { section, what: 'gateway', folder })
  return createHttpService({ logger, clock, tracing }, { ...settings, isSelfLimited: true }, () =>
    // What a path means depends on the host, so fastify's router must neither decode nor reject it.
    createFastifyHandler(plugin, {}, { settings: { rewriteUrl: () => '/' } }),
  )
}
