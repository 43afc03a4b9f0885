import { incrementalUpload } from './incremental-upload.ts'
import { rejectUnknown } from './known-options.ts'
import { createNodeTransport, type NodeTransportOptions, TRANSPORT_OPTIONS } from './node-transport.ts'
import { readPath } from './read-path.ts'
import { CLIENT_OPTIONS, type ClientOptions, clientWith, type RestClient } from './rest-client.ts'

export * from './common.ts'
export { createNodeTransport, type NodeTransportOptions } from './node-transport.ts'

export type NodeClientOptions = Omit<ClientOptions, 'transport'> &
  NodeTransportOptions & { readonly transport?: ClientOptions['transport'] }

/** Creates a REST API client for Node. Throws TypeError for an invalid host or an unknown option. */
export const createClient = (options: NodeClientOptions = {}): RestClient => {
  // The options of Node's transport would have no effect on another.
  rejectUnknown('client', options, [...CLIENT_OPTIONS, ...(options.transport ? [] : TRANSPORT_OPTIONS)])
  const own = Object.entries(options).filter(([name]) => TRANSPORT_OPTIONS.some((each) => each === name))
  const transport = options.transport ?? createNodeTransport(Object.fromEntries(own))
  return clientWith({ uploader: incrementalUpload, readPath }, { ...options, transport })
}
