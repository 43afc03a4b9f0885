import type { AddedOutput, AddOptions, AddSource } from '@cluster/interface'
import type { CallOptions, Exchange } from './exchange.ts'
import { multipartBody } from './multipart-body.ts'

/** The sizes of the blocks of an incremental upload so far. */
export interface UploadProgress {
  readonly sentBytes: number
  /** Left out, because the cluster has them. */
  readonly skippedBytes: number
  /** Built, but neither sent nor left out yet. */
  readonly queuedBytes: number
}

export interface UploadOptions extends CallOptions {
  /**
   * If false, the peer gets all of the content and builds the DAG. By default, the client for Node builds the DAG of an
   * upload above 1 MiB, and sends only the blocks that the cluster lacks. The client for browsers never does.
   */
  readonly isIncremental?: boolean | undefined
  /** Called for each change, and only if the upload is incremental. */
  readonly onProgress?: ((progress: UploadProgress) => void) | undefined
}

export interface Upload extends UploadOptions {
  readonly sources: AsyncIterable<AddSource> | Iterable<AddSource>
  readonly options: Partial<AddOptions>
  /** The query string for `options`. */
  readonly query: string
}

export type Uploader = (exchange: Exchange, upload: Upload) => AsyncIterable<AddedOutput>

const sendAll =
  (route: 'add' | 'upload'): Uploader =>
  (exchange, { sources, query, signal }) => {
    const boundary = crypto.randomUUID()
    const headers = { 'content-type': `multipart/form-data; boundary=${boundary}` }
    return exchange.uploaded(route, { signal, query, headers, body: multipartBody(sources, boundary) })
  }

/** Sends all of the content to `POST /add`. */
export const plainUpload: Uploader = sendAll('add')
/** Sends all of the content to `POST /upload`, the only route of an upload token. */
export const tokenUpload: Uploader = sendAll('upload')
