import type { Endpoint } from './host.ts'

export interface TransportRequest {
  readonly endpoint: Endpoint
  readonly method: string
  /** The path with the query. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | AsyncIterable<Uint8Array>
  readonly signal?: AbortSignal | undefined
}

export interface TransportResponse {
  readonly status: number
  header(name: string): string | undefined
  /** The body, which is read only as fast as it is consumed. Ending the iteration early cancels the request. */
  readonly body: AsyncIterable<Uint8Array>
  /** The values of a trailer. They are known only after the body was read. */
  trailer(name: string): readonly string[]
}

/** Sends a request. Rejects if there is no answer. */
export type Transport = (request: TransportRequest) => Promise<TransportResponse>
