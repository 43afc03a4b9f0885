import { readFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { resolve } from 'node:path'
import type { Duplex } from 'node:stream'
import { type Clock, ClusterError, errorText, type Logger, type Startable, type Tracing } from '@cluster/interface'
import { type AccessLog, createAccessLog } from './access-log.ts'
import { GoResponse } from './go-response.ts'
import type { HttpTimes } from './http-times.ts'
import { createUnboundServer, type Limits, type Listener, listen, type TlsMaterial } from './listeners.ts'
import { oneAtATime } from './pipelining.ts'
import { routeOf } from './request-info.ts'
import { type TrackedListener, TrackedResponse } from './tracked-response.ts'

export interface HttpServiceDeps {
  readonly logger: Logger
  readonly clock: Clock
  readonly tracing?: Tracing | undefined
}

export interface HttpServiceSettings {
  /**
   * `section` is the name of the service.json section, such as `api.restapi`. `listenKey` is the name of the setting
   * that lists the listen addresses. Both names are only used in messages.
   */
  readonly section: string
  readonly listenKey: string
  /** The name of the server in messages, such as `REST API`. */
  readonly what: string
  readonly addresses: readonly string[]
  readonly times: HttpTimes
  /** Paths of the PEM files. Empty strings disable TLS. */
  readonly tls: { readonly cert: string; readonly key: string }
  /** Path of the access log. Empty for none. */
  readonly logFile: string
  /** Base directory for relative paths. */
  readonly folder: string
  /** Set if the handler limits its own concurrency. Its requests then do not count against the limits of the APIs. */
  readonly isSelfLimited?: boolean
  /** Whether only this user and root may connect to its Unix sockets, whatever the umask is. */
  readonly isOwnerOnly?: boolean
  /** Set if the handler answers `Expect: 100-continue`. Otherwise Node does, before the handler can refuse. */
  readonly defersContinue?: boolean
  /** Set to send headers as the handler and Node write them. Otherwise they look like those of Go's server. */
  readonly keepsHeaders?: boolean
}

export interface RequestHandler {
  handle(req: IncomingMessage, res: ServerResponse): void
  /** Called when the server stops, to end responses that stream indefinitely. */
  end?(): void
  close(): Promise<void>
}

/** An HTTP server. If `start` throws (PORT_IN_USE, CONFIG_INVALID), no listener stays open. */
export interface HttpService extends Startable {
  /** The bound multiaddresses, with the actual ports. Empty before `start`. */
  readonly addresses: readonly string[]
  /** Serves HTTP on a connection that this server did not accept itself, such as a `/libp2p-http` stream. */
  attach(connection: Duplex): void
  /**
   * Uses the certificate and key in these PEM files for new connections. Returns true if they changed. Does not enable
   * TLS on a plain HTTP server. Throws CONFIG_INVALID.
   */
  renewTls(files: HttpServiceSettings['tls']): Promise<boolean>
}

/** How long in-flight responses may take to finish when the server stops. */
const STOP_GRACE_MS = 3_000

const readTls = async (
  { section, folder }: HttpServiceSettings,
  tls: HttpServiceSettings['tls'],
): Promise<TlsMaterial | undefined> => {
  if (tls.cert === '' && tls.key === '') return undefined
  try {
    return { cert: await readFile(resolve(folder, tls.cert)), key: await readFile(resolve(folder, tls.key)) }
  } catch (err) {
    const problems = [`${section}: error loading TLS certificate/key: ${errorText(err)}`]
    throw new ClusterError('CONFIG_INVALID', { file: 'service.json', problems }, { cause: err })
  }
}

/** The limits of a server, in whole milliseconds, because Node rejects fractions. */
const limitsOf = (times: HttpTimes): Limits => ({
  maxHeaderBytes: times.max_header_bytes,
  readHeaderTimeoutMs: Math.ceil(times.read_header_timeout),
  readTimeoutMs: Math.ceil(times.read_timeout),
  idleTimeoutMs: Math.ceil(times.idle_timeout),
})

const serverOf = (settings: HttpServiceSettings, tls: TlsMaterial | undefined, listener: TrackedListener) => {
  const { times, keepsHeaders, defersContinue } = settings
  const server = createUnboundServer(limitsOf(times), tls, listener, keepsHeaders ? TrackedResponse : GoResponse)
  return defersContinue ? server.on('checkContinue', (req, res) => server.emit('request', req, res)) : server
}

/**
 * Creates an HTTP server for a request handler, with the listen addresses, TLS, limits and access log of a service.json
 * section.
 */
export const createHttpService = (
  { clock, logger, tracing }: HttpServiceDeps,
  settings: HttpServiceSettings,
  createHandler: () => Promise<RequestHandler>,
): HttpService => {
  const { times, folder, section, listenKey, what, isOwnerOnly = false } = settings
  let listeners: Listener[] = []
  let close: () => Promise<void> = async () => {}
  let end: () => void = () => {}
  let material: TlsMaterial | undefined
  let attachServer: ReturnType<typeof createUnboundServer> | undefined
  let isAttached = false

  const listenerOf = (handler: RequestHandler, accessLog: AccessLog) =>
    oneAtATime((req, res) => {
      accessLog.watch(req, res)
      if (times.write_timeout > 0) {
        const writeTimer = clock.schedule(times.write_timeout, () => res.destroy())
        res.once('close', () => writeTimer.cancel())
      }
      if (tracing === undefined) return handler.handle(req, res)
      const { traceparent } = req.headers
      tracing.request(typeof traceparent === 'string' ? traceparent : undefined, (end) => {
        res.once('close', () =>
          end(`${req.method} ${routeOf(req) ?? what}`, { 'http.response.status_code': res.statusCode }),
        )
        handler.handle(req, res)
      })
    }, settings.isSelfLimited)

  const stop = async () => {
    end()
    const waiting = Promise.all(listeners.map((listener) => listener.close()))
    const grace = clock.schedule(STOP_GRACE_MS, () => {
      for (const listener of listeners) listener.destroyConnections()
    })
    attachServer?.close()
    attachServer?.closeIdleConnections()
    await waiting
    grace.cancel()
    attachServer?.closeAllConnections()
    listeners = []
    await close()
  }

  return {
    get addresses() {
      return listeners.map((listener) => listener.address)
    },
    attach: (connection) => {
      // The `listening` event starts Node's periodic check for request timeouts. Emit it only when the first connection
      // is attached, so that the check does not wake an idle process.
      if (!isAttached) attachServer?.emit('listening')
      isAttached = true
      attachServer?.emit('connection', connection)
    },
    renewTls: async (files) => {
      const renewed = material && (await readTls(settings, files))
      if (material === undefined || renewed === undefined) return false
      if (renewed.cert.equals(material.cert) && renewed.key.equals(material.key)) return false
      for (const listener of listeners) listener.renewTls(renewed)
      material = renewed
      return true
    },
    start: async () => {
      const tls = await readTls(settings, settings.tls)
      material = tls
      const logFile = settings.logFile === '' ? undefined : resolve(folder, settings.logFile)
      const accessLog = await createAccessLog(logFile, clock, logger)
      const handler = await createHandler()
      end = () => handler.end?.()
      close = async () => {
        await handler.close()
        await accessLog.close()
      }
      const listener = listenerOf(handler, accessLog)
      attachServer = serverOf(settings, undefined, listener)
      try {
        for (const address of settings.addresses) {
          listeners.push(
            await listen(serverOf(settings, tls, listener), address, {
              tls: tls !== undefined,
              key: `${section}.${listenKey}`,
              what,
              isOwnerOnly,
            }),
          )
        }
      } catch (err) {
        await stop()
        throw err
      }
    },
    stop,
  }
}
