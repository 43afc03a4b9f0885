import type { Endpoint } from './host.ts'

export interface TransportRequest {
  readonly endpoint: Endpoint
  readonly method: string
  /** The path, including the query string. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | AsyncIterable<Uint8Array>
  readonly signal?: AbortSignal | undefined
}

export interface TransportResponse {
  readonly status: number
  /** Names the proxy that the response came through, as a suffix for messages. */
  readonly via?: string
  header(name: string): string | undefined
  /** The body, with backpressure. Ending the iteration early cancels the request. */
  readonly body: AsyncIterable<Uint8Array>
  /** The values of a trailer. Available only after the body has been read. */
  trailer(name: string): readonly string[]
}

/** Sends a request. Rejects if there is no response. */
export type Transport = (request: TransportRequest) => Promise<TransportResponse>
