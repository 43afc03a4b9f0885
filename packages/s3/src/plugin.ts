import { randomUUID } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import type { ServerResponse } from 'node:http'
import { type Clock, type ClusterApi, isClusterError, type Logger } from '@cluster/interface'
import type { RequestRecord } from '@cluster/rest-api'
import { createCors, loggerOf, setRequestInfo } from '@cluster/rest-api/serving'
import { systemClock } from '@cluster/runtime'
import type { FastifyPluginAsync } from 'fastify'
import { Access } from './access.ts'
import { loadHashers } from './checksums.ts'
import { S3Error, s3ErrorOf } from './errors.ts'
import { Payload } from './payload.ts'
import { parseRequest } from './request.ts'
import { Responder, writeHead } from './responder.ts'
import { checkStyle, operationOf } from './routes.ts'
import { type S3Config, s3Section } from './section.ts'

/** Options of the fastify plugin, in addition to fastify's own `prefix`. */
export interface S3Options {
  /** Needs `accounts` and `viewOf`. They are looked up for each request, since a starting peer gets them late. */
  readonly cluster: Partial<ClusterApi>
  /** The `domains` and the CORS settings. A function is called for each request, so they can change at run time. */
  readonly config?: Partial<S3Config> | (() => S3Config)
  /** Defaults to the logger of the fastify application. */
  readonly logger?: Logger
  readonly clock?: Clock
  /** Called after each response. `route` is the name of the operation, such as `PutObject`. */
  readonly onAnswer?: ((record: RequestRecord) => void) | undefined
  /** Set this if the server handles `checkContinue`. A refused upload is then never sent. */
  readonly sendsContinue?: boolean
}

const CLIENT_LEFT = 499

/** Returns a function for the current settings, with the CORS rules that derive from them. */
function rulesOf({ config }: S3Options) {
  const fixed = { ...s3Section.parse({}), ...config }
  const derive = (from: S3Config) => ({ config: from, cors: createCors(from, () => false) })
  let latest = derive(fixed)
  return () => {
    const now = typeof config === 'function' ? config() : fixed
    if (now !== latest.config) latest = derive(now)
    return latest
  }
}

/** The buckets of a cluster's accounts, as a fastify plugin. It answers every request under its prefix that has no route. */
export const s3: FastifyPluginAsync<S3Options> = async (app, options) => {
  const { cluster, logger = loggerOf(app.log), clock = systemClock, onAnswer, sendsContinue = false } = options
  const rules = rulesOf(options)
  const hashers = await loadHashers()
  const access = new Access(cluster, clock)
  const ending = new AbortController()
  setMaxListeners(0, ending.signal)
  const deps = { clock, logger, ended: ending.signal }

  async function handle(url: string, res: ServerResponse): Promise<void> {
    const { req } = res
    const { method = '' } = req
    const { config, cors } = rules()
    if (cors.isPreflight(req)) return void writeHead(res, 204, cors.preflightHeaders(req, false)).end()
    const responder = new Responder(deps, res, randomUUID(), cors.headers(req))
    const startedAt = clock.monotonic()
    let route = ''
    let payload: Payload | undefined
    res.once('close', () => {
      const status = res.headersSent ? res.statusCode : CLIENT_LEFT
      onAnswer?.({ method, route, status, seconds: (clock.monotonic() - startedAt) / 1_000 })
    })
    try {
      if (method === 'OPTIONS') throw new S3Error('InvalidRequest', 'OPTIONS is only for the preflights of CORS')
      const request = parseRequest({ method, url, rawHeaders: req.rawHeaders }, config.domains, app.prefix)
      using caller = await access.admit(request, res)
      setRequestInfo(req, { user: caller.write.by.user, route: undefined })
      await checkStyle(request, caller)
      const operation = operationOf(request, caller)
      route = operation.name
      setRequestInfo(req, { user: caller.write.by.user, route })
      payload = new Payload(request, res, { ...caller, clock, hashers, sendsContinue })
      const answer = await operation.run({
        ...request,
        ...caller,
        payload,
        hashers,
        keepAlive: () => responder.keepAlive(),
      })
      // A read catches up with the log, which may have brought the revocation of the key.
      if (request.isRead) caller.read.signal.throwIfAborted()
      await responder.send(answer)
    } catch (err) {
      if (res.destroyed) return
      if (!(err instanceof S3Error || isClusterError(err)))
        logger.error('request failed', { method, operation: route, err })
      responder.fail(s3ErrorOf(err))
    } finally {
      payload?.discard()
    }
  }

  app.addHook('preClose', async () => ending.abort())
  app.addHook('onClose', async () => access.close())
  // A hook and not a route, because it answers every method, and before fastify would read a body.
  app.addHook('onRequest', ({ originalUrl }, reply) => {
    const res = reply.hijack().raw
    handle(originalUrl, res).catch(() => res.destroy())
  })
  app.setNotFoundHandler(() => {})
}
