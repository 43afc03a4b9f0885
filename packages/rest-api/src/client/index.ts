import { incrementalUpload } from './incremental-upload.ts'
import { rejectUnknown } from './known-options.ts'
import { createNodeTransport, type NodeTransportOptions } from './node-transport.ts'
import { CLIENT_OPTIONS, type ClientOptions, clientWith, type RestClient } from './rest-client.ts'

export * from './common.ts'
export { createNodeTransport, type NodeTransportOptions } from './node-transport.ts'

export type NodeClientOptions = Omit<ClientOptions, 'transport'> &
  NodeTransportOptions & { readonly transport?: ClientOptions['transport'] }

const OPTIONS = {
  ...CLIENT_OPTIONS,
  verifyTls: true,
  idleConnections: true,
  openLibp2p: true,
} as const satisfies Record<keyof NodeClientOptions, true>

/** Creates a REST API client for Node. Throws TypeError for an invalid host or an unknown option. */
export const createClient = (options: NodeClientOptions = {}): RestClient => {
  rejectUnknown(options, OPTIONS)
  return clientWith(incrementalUpload, { ...options, transport: options.transport ?? createNodeTransport(options) })
}
export type {
  /** @deprecated Use `TransportResponse`. */
  TransportResponse as TransportAnswer,
} from './common.ts'
