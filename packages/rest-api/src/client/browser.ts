import { createFetchTransport } from './fetch-transport.ts'
import { refuseUnknown } from './known-options.ts'
import { CLIENT_OPTIONS, type ClientOptions, createRestClient, type RestClient } from './rest-client.ts'

export * from './common.ts'
export { createFetchTransport } from './fetch-transport.ts'

export type BrowserClientOptions = Omit<ClientOptions, 'transport'> & {
  readonly transport?: ClientOptions['transport']
}

/** A client of the REST API for browsers. Throws TypeError if the host is not valid, or an option does not exist. */
export const createClient = (options: BrowserClientOptions = {}): RestClient => {
  refuseUnknown(options, CLIENT_OPTIONS)
  return createRestClient({ ...options, transport: options.transport ?? createFetchTransport() })
}
export type {
  /** @deprecated Use `TransportResponse`. */
  TransportResponse as TransportAnswer,
} from './common.ts'
