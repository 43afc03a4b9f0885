/** Terminates TLS on port 443 for a server on the same host of the lab. It ends with that host. */

import { connect } from 'node:net'
import { pipeline } from 'node:stream'
import { createServer } from 'node:tls'

export interface TlsProxySetup {
  readonly cert: string
  readonly key: string
  readonly port: number
}

process.once('message', ({ port, ...identity }: TlsProxySetup) => {
  // An error on one side closes the other.
  const server = createServer(identity, (near) => pipeline(near, connect(port, '127.0.0.1'), near, () => {}))
  server.listen(443, () => process.send?.('listening'))
})
