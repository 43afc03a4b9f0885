/* Exports shared by the Node and browser entry points. */
export type { CallOptions, ReadOptions } from './exchange.ts'
export { type Endpoint, parseHost } from './host.ts'
export {
  type Credentials,
  createRestClient,
  DEFAULT_HOST,
  type LocalOptions,
  type PinSelection,
  type RestClient,
  type SelectionOptions,
  type StatusOptions,
  type StatusSelection,
} from './rest-client.ts'
export { isTransportError, RestError } from './rest-error.ts'
export type { Transport, TransportRequest, TransportResponse } from './transport.ts'
