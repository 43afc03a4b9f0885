/** Outgoing HTTP, with the proxies and certificate authorities that a Go program would use (docs/reference/security.md#outgoing-requests). */

export { trustSystemAuthorities } from './authorities.ts'
export { HttpClient, type HttpClientOptions, type HttpRequest } from './client.ts'
export { type GetResponse, get } from './get.ts'
export { configureOtherClients } from './other-clients.ts'
export { retryAfterOf } from './retry-after.ts'
