import type { AnswerOf, Codec, ROUTES, RouteName } from '@cluster/interface/api'
import type { RestRequest } from '../http/rest-request.ts'
import type { Download } from './download.ts'

type AdapterOf<A> = A extends { kind: 'one'; codec: Codec<infer T> }
  ? (request: RestRequest) => T | Promise<T>
  : A extends { kind: 'stream'; codec: Codec<infer T> }
    ? (request: RestRequest) => AsyncIterable<readonly T[]>
    : A extends { kind: 'events'; codec: Codec<infer T> }
      ? (request: RestRequest, signal: AbortSignal) => Promise<AsyncIterable<readonly T[]>>
      : A extends { kind: 'file' }
        ? (request: RestRequest) => Promise<Download>
        : A extends { kind: 'text' }
          ? (request: RestRequest) => AsyncIterable<string>
          : A extends { kind: 'nothing' }
            ? (request: RestRequest) => void | Promise<void>
            : never

/** The routes that need no explicit adapter. One can still have it, to apply a rule of Go's or of HTTP. */
export type DerivedRoute = {
  [N in RouteName]: (typeof ROUTES)[N] extends { signature: object }
    ? never
    : (typeof ROUTES)[N] extends { returns: string }
      ? N
      : never
}[RouteName]

export type UploadRoute = 'add' | 'addBlocks' | 'upload'
export type RequestRoute = 'whoAmI' | 'requests' | 'request' | 'removeRequest' | 'setNamedPin'
export type BucketRoute = 'buckets' | 'objects' | 'object' | 'objectContent'
export type TokenRoute = 'tokens' | 'createToken' | 'createUploadToken' | 'createS3Key' | 'revokeToken'

/** For each route except the uploads, the function that turns a request into the call of a handler. */
export type Adapters = { readonly [N in Exclude<RouteName, UploadRoute>]: AdapterOf<AnswerOf<N>> }
