import { Agent, request as httpRequest, type IncomingMessage } from 'node:http'
import { ClusterError } from '@cluster/interface'
import type { Endpoint } from '../client/host.ts'

export interface NodeRequest {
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

export const createIpfsNode = ({ protocol, hostname, port, socketPath }: Endpoint): IpfsNode => {
  const secure = protocol === 'https:' ? process.getBuiltinModule('node:https') : undefined
  const agent = secure === undefined ? new Agent({ keepAlive: true }) : new secure.Agent({ keepAlive: true })
  const start = secure?.request ?? httpRequest
  const target = socketPath === undefined ? { hostname: hostname.replace(/^\[|\]$/g, ''), port } : { socketPath }

  const request: IpfsNode['request'] = ({ method, path, headers, body, signal }) =>
    new Promise((resolve, reject) => {
      const sent = start({ ...target, method, path, headers: [...headers], agent, signal })
      sent.once('response', resolve)
      // One connection can emit several errors. Only the first matters.
      sent.on('error', reject)
      if (body === undefined) return void sent.end()
      // The daemon may respond before it has read the whole body. In that case, read and discard the rest of the body,
      // since many clients only read the response once they have sent the whole request.
      sent.once('close', () => body.unpipe(sent).resume())
      body.pipe(sent)
    })

  return { request, close: () => agent.destroy() }
}
