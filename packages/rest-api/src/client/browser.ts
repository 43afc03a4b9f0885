import { createFetchTransport } from './fetch-transport.ts'
import { rejectUnknown } from './known-options.ts'
import { CLIENT_OPTIONS, type ClientOptions, createRestClient, type RestClient } from './rest-client.ts'

export * from './common.ts'
export { createFetchTransport } from './fetch-transport.ts'

export type BrowserClientOptions = Omit<ClientOptions, 'transport'> & {
  readonly transport?: ClientOptions['transport']
}

/** Creates a REST API client for browsers. Throws TypeError for an invalid host or an unknown option. */
export const createClient = (options: BrowserClientOptions = {}): RestClient => {
  rejectUnknown('client', options, CLIENT_OPTIONS)
  return createRestClient({ ...options, transport: options.transport ?? createFetchTransport() })
}
