/* Exports shared by the Node and browser entry points. */
export type { AddContent, AddEntry, AddInput } from '@cluster/importer/input'
export { PinType } from '@cluster/interface'
export type { WhoAmI } from '@cluster/interface/api'
export type { BulkPathChange } from '../contract/bulk-json.ts'
export type { BulkResult } from './bulk-calls.ts'
export type { CatOptions, DownloadOptions } from './content-calls.ts'
export type { CallOptions, ReadOptions, RemovalOptions } from './exchange.ts'
export { cidUrl, shareArchiveUrl, shareUrl, siteUrl } from './gateway-urls.ts'
export { type Endpoint, parseHost } from './host.ts'
export type { UploadOptions, UploadProgress } from './plain-upload.ts'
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
export { affectsAllPins, isTransportError, RestError } from './rest-error.ts'
export type { Iterated, Results } from './results.ts'
export {
  startSharing,
  stopSharing,
} from './sharing.ts'
export type { Transport, TransportRequest, TransportResponse } from './transport.ts'
export type { Uploaded, UploadSettings, UploadSource } from './upload.ts'
