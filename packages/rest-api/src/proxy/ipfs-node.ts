import type { IncomingMessage } from 'node:http'
import { ClusterError } from '@cluster/interface'
import type { Endpoint } from '../client/host.ts'
import { httpClientOf } from '../client/http-client.ts'

interface NodeRequest {
  readonly method: string
  /** The path, including the query string. */
  readonly path: string
  /** Flat list of names and values. */
  readonly headers: readonly string[]
  /** The body, forwarded with backpressure. */
  readonly body?: IncomingMessage | undefined
  readonly signal: AbortSignal
}

/** The IPFS daemon behind the proxy. */
export interface IpfsNode {
  /** Rejects if there is no response. The caller must read or destroy the response body. */
  request(request: NodeRequest): Promise<IncomingMessage>
  close(): void
}

/** For peers without a daemon. Each request rejects with NO_IPFS_DAEMON. */
export const noIpfsNode: IpfsNode = {
  request: async () => {
    throw new ClusterError('NO_IPFS_DAEMON', {})
  },
  close: () => {},
}

export const createIpfsNode = (endpoint: Endpoint): IpfsNode => {
  const client = httpClientOf(endpoint, { pool: { keepAlive: true } })

  const request: IpfsNode['request'] = ({ method, path, headers, body, signal }) =>
    new Promise((resolve, reject) => {
      const sent = client.request({ method, path, headers, signal })
      sent.once('response', (response) => {
        if (response.statusCode !== 407 || client.via === '') return resolve(response)
        // The challenge is for this peer, not for its client.
        response.resume()
        reject(new Error(`HTTP status 407${client.via}`))
      })
      // One connection can emit several errors. Only the first matters.
      sent.on('error', reject)
      if (body === undefined) return void sent.end()
      // The daemon may respond before it has read the whole body. In that case, read and discard the rest of the body,
      // since many clients only read the response once they have sent the whole request.
      sent.once('close', () => body.unpipe(sent).resume())
      body.pipe(sent)
    })

  return { request, close: () => client.close() }
}
