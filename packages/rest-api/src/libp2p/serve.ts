import type { Duplex } from 'node:stream'
import type { Clock } from '@cluster/interface'
import type { Libp2p } from '@libp2p/interface'
import { StreamSocket } from './stream-socket.ts'

/** The protocol for HTTP/1.1 over libp2p. Each stream is a connection (docs/internals/go/rest.md#http-over-libp2p). */
export const LIBP2P_HTTP = '/libp2p-http'

/** Maximum concurrent streams per client. Go clients open one stream per request. */
const MAX_STREAMS = 1024

interface SecretOptions {
  /** Set this if the host is in a private network: an API without users then serves its clients. */
  readonly hasClusterSecret?: boolean
  /** Whether the secret still stands in for credentials, as a peer's `secretAdmits` says. By default, it does. */
  readonly secretAdmits?: (() => Promise<boolean>) | undefined
}

/** Passes each inbound stream to `attach` as a connection. Returns a function that unregisters the protocol. */
export const serveLibp2p = async (
  host: Pick<Libp2p, 'handle' | 'unhandle'>,
  attach: (connection: Duplex) => void,
  clock: Clock,
  { hasClusterSecret = false, secretAdmits = async () => true }: SecretOptions = {},
): Promise<() => Promise<void>> => {
  const admits = hasClusterSecret ? secretAdmits : undefined
  await host.handle(
    LIBP2P_HTTP,
    (stream, connection) => attach(new StreamSocket(stream, connection.remotePeer.toString(), clock, admits)),
    { maxInboundStreams: MAX_STREAMS },
  )
  return () => host.unhandle(LIBP2P_HTTP)
}
