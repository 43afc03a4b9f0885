import type { Duplex } from 'node:stream'
import type { AbortOptions, Clock } from '@cluster/interface'
import type { Libp2p } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { createApiHost } from './api-host.ts'
import { LIBP2P_HTTP } from './serve.ts'
import { StreamSocket } from './stream-socket.ts'

/** Opens streams for HTTP over libp2p, using its own libp2p host. */
export interface Libp2pDialer {
  /** Opens a stream to a multiaddress that ends with `/p2p/ID`, or to a `/dnsaddr`. */
  open(address: string, options?: AbortOptions): Promise<Duplex>
  close(): Promise<void>
}

/** `secret` is the cluster secret. It is needed to dial cluster peers, but not dedicated API hosts. */
export const createDialer = async (clock: Clock, secret?: Uint8Array): Promise<Libp2pDialer> => {
  const host: Libp2p = await createApiHost({ secret })
  return {
    open: async (address, options = {}) => {
      const connection = await host.dial(multiaddr(address), options)
      const stream = await connection.newStream(LIBP2P_HTTP, options)
      return new StreamSocket(stream, connection.remotePeer.toString(), clock)
    },
    close: async () => host.stop(),
  }
}
