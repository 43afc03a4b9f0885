import { lstat, unlink } from 'node:fs/promises'
import { createServer as createHttpServer, type Server as HttpServer } from 'node:http'
import { createServer as createHttpsServer, Server as HttpsServer } from 'node:https'
import { connect, createServer as createNetServer, type ListenOptions, type Server, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { isMainThread } from 'node:worker_threads'
import { ClusterError, errorText } from '@cluster/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { connectionAccepted } from './request-scheduler.ts'
import type { TrackedListener, TrackedResponse } from './tracked-response.ts'

/** The content of PEM files. */
export interface TlsMaterial {
  cert: Buffer
  key: Buffer
}

export interface Limits {
  maxHeaderBytes: number
  readHeaderTimeoutMs: number
  readTimeoutMs: number
  idleTimeoutMs: number
}

/** Go's server accepts request headers that exceed `max_header_bytes` by this many bytes, and so does this server. */
const HEADER_SLACK = 4096
/** Minimum interval of Node's periodic check for request timeouts. Each check wakes the process. */
const TIMEOUT_CHECK_MS = 1000

const rawResponse = (status: string, text = status): string =>
  `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${text}`

/**
 * The error response for a URL with non-ASCII characters. `curl` sends such characters unescaped, and Node rejects
 * them.
 */
const BAD_URL = '400 Bad Request: non-ASCII characters in a URL must be percent-encoded, such as %C3%A9 for é'

const DISCONNECT_CODES: ReadonlySet<string> = new Set(['ECONNRESET', 'ERR_TLS_HANDSHAKE_TIMEOUT'])

/** Responds to a request that is not valid HTTP. Node would just close the connection. */
const onClientError = (err: Error & { code?: string }, socket: Duplex): void => {
  // No response is possible if the TLS handshake failed.
  if (DISCONNECT_CODES.has(err.code ?? '') || !socket.writable) return void socket.destroy()
  const tooLong = err.code === 'HPE_HEADER_OVERFLOW'
  const isTimeout = err.code === 'ERR_HTTP_REQUEST_TIMEOUT'
  if (err.code === 'HPE_INVALID_URL') return void socket.end(rawResponse('400 Bad Request', BAD_URL))
  socket.end(
    rawResponse(
      tooLong ? '431 Request Header Fields Too Large' : isTimeout ? '408 Request Timeout' : '400 Bad Request',
    ),
  )
}

/** Creates an HTTP server that does not listen yet. */
export const createUnboundServer = (
  limits: Limits,
  tls: TlsMaterial | undefined,
  listener: TrackedListener,
  ServerResponse: typeof TrackedResponse,
): HttpServer => {
  const { readHeaderTimeoutMs, readTimeoutMs } = limits
  // Cap the header timeout at the request timeout, because Node throws if it is larger.
  const headersTimeout = readTimeoutMs > 0 ? Math.min(readHeaderTimeoutMs, readTimeoutMs) : readHeaderTimeoutMs
  const options = {
    maxHeaderSize: limits.maxHeaderBytes + HEADER_SLACK,
    headersTimeout,
    requestTimeout: readTimeoutMs,
    keepAliveTimeout: limits.idleTimeoutMs,
    // Make the check interval half as long as the timeout, so that a timeout fires at most 50% late.
    connectionsCheckingInterval: Math.max(TIMEOUT_CHECK_MS, Math.ceil((headersTimeout || readTimeoutMs) / 2)),
    requireHostHeader: true,
    ServerResponse,
  }
  const server: HttpServer =
    tls === undefined
      ? createHttpServer(options, listener)
      : createHttpsServer(
          { ...options, cert: tls.cert, key: tls.key, handshakeTimeout: options.headersTimeout },
          listener,
        )
  server.on('clientError', onClientError)
  return server
}

const TLS_HANDSHAKE = 0x16
const NOT_TLS = 'HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n'

/** Checks the first byte of a connection, so that a client without TLS gets a clear error. */
const onlyTls = (server: HttpServer) => (socket: Socket) => {
  socket.once('error', () => socket.destroy())
  const onTimeout = () => void socket.destroy()
  socket.setTimeout(server.headersTimeout, onTimeout)
  socket.once('data', (first: Buffer) => {
    if (first[0] !== TLS_HANDSHAKE) return void socket.end(NOT_TLS)
    socket.setTimeout(0).off('timeout', onTimeout)
    socket.pause()
    socket.unshift(first)
    server.emit('connection', socket)
  })
}

const PORT = /^(\d{1,5})$/

/** Converts a multiaddress to Node's listen options. Throws CONFIG_INVALID. */
const listenOptionsOf = (address: string, key: string): ListenOptions => {
  const invalid = (why: string, cause?: unknown) =>
    new ClusterError(
      'CONFIG_INVALID',
      { file: 'service.json', problems: [`${key} ${JSON.stringify(address)}: ${why}`] },
      { cause },
    )
  if (address.startsWith('/unix/')) return { path: address.slice('/unix'.length) }
  try {
    const [host, transport, ...rest] = multiaddr(address).getComponents()
    const named = host?.name === 'ip4' || host?.name === 'ip6' || host?.name.startsWith('dns') === true
    const port = PORT.exec(transport?.value ?? '')?.[1]
    if (named && host?.value !== undefined && transport?.name === 'tcp' && port !== undefined && rest.length === 0) {
      return { host: host.value, port: Number(port), ...(host.name === 'ip6' ? { ipv6Only: true } : {}) }
    }
  } catch (err) {
    throw invalid(errorText(err), err)
  }
  throw invalid('must be /ip4, /ip6 or /dns with /tcp, or /unix')
}

const boundAddress = (server: Server, wanted: string): string => {
  const bound = server.address()
  if (bound === null || typeof bound === 'string') return wanted
  return wanted.replace(/\/tcp\/\d+$/, `/tcp/${bound.port}`)
}

export interface Listener {
  /** The bound multiaddress. If port 0 was requested, this has the actual port. */
  readonly address: string
  /** Stops accepting connections. Resolves when the last one has closed. */
  close(): Promise<void>
  /** Replaces the certificate for new connections, if TLS is on. Throws if the key does not match the certificate. */
  renewTls(tls: TlsMaterial): void
  /** Closes all connections immediately. */
  destroyConnections(): void
}

/** Length of the accept queue. The kernel caps it at its own limit. */
const BACKLOG = 65_535

const bind = (server: Server, options: ListenOptions, isOwnerOnly: boolean): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once('error', reject)
    // `listen` creates the file before it returns. A client could connect before a `chmod`. A worker cannot set a umask.
    const umask = isOwnerOnly && options.path !== undefined && isMainThread ? process.umask(0o077) : undefined
    try {
      server.listen({ ...options, backlog: BACKLOG }, () => resolve())
    } finally {
      if (umask !== undefined) process.umask(umask)
    }
  })

/**
 * Removes a stale Unix socket left by a killed process. Returns false if the socket is in use, or if `path` is not a
 * socket.
 */
const removeStaleSocket = async (path: string): Promise<boolean> => {
  if (!(await lstat(path)).isSocket()) return false
  const isStale = await new Promise<boolean>((resolve) => {
    const probe = connect(path, () => {
      probe.destroy()
      resolve(false)
    })
    probe.once('error', (err: NodeJS.ErrnoException) => resolve(err.code === 'ECONNREFUSED'))
  })
  if (isStale) await unlink(path)
  return isStale
}

/** Binds a server to a multiaddress. `key` and `what` are used in messages. Throws PORT_IN_USE or CONFIG_INVALID. */
export const listen = async (
  server: HttpServer,
  address: string,
  { tls, key, what, isOwnerOnly }: { tls: boolean; key: string; what: string; isOwnerOnly: boolean },
): Promise<Listener> => {
  const options = listenOptionsOf(address, key)
  const front: Server = tls ? createNetServer(onlyTls(server)) : server
  front.on('connection', connectionAccepted)
  // With TLS, the HTTP server only sees a connection after the handshake, so track connections here.
  const connections = new Set<Socket>()
  if (front !== server)
    front.on('connection', (socket: Socket) => {
      connections.add(socket)
      socket.once('close', () => connections.delete(socket))
    })
  // Forward the `listening` event to the HTTP server, because Node only starts enforcing that server's timeouts on this
  // event.
  if (front !== server) front.once('listening', () => server.emit('listening'))
  const onBindError = async (err: NodeJS.ErrnoException): Promise<void> => {
    if (err.code === 'EINVAL' && options.path !== undefined) {
      const problems = [`${key}: ${options.path} is too long for a Unix socket: use a path of at most 103 bytes`]
      throw new ClusterError('CONFIG_INVALID', { file: 'service.json', problems }, { cause: err })
    }
    if (err.code !== 'EADDRINUSE') throw err
    if (options.path === undefined || !(await removeStaleSocket(options.path)))
      throw new ClusterError('PORT_IN_USE', { address, what }, { cause: err })
    await bind(front, options, isOwnerOnly)
  }
  await bind(front, options, isOwnerOnly).catch(onBindError)
  return {
    address: boundAddress(front, address),
    close: () =>
      new Promise((resolve) => {
        front.close(() => resolve())
        if (front !== server) server.close()
        server.closeIdleConnections()
        // The other connections close once their responses are sent, instead of waiting for a further request.
        server.keepAliveTimeout = 1
        server.keepAliveTimeoutBuffer = 0
      }),
    renewTls: ({ cert, key }) => {
      if (server instanceof HttpsServer) server.setSecureContext({ cert, key })
    },
    destroyConnections: () => {
      server.closeAllConnections()
      for (const socket of connections) socket.destroy()
    },
  }
}
