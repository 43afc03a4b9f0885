import type { Codec } from '../contract/codec.ts'
import type { AnswerOf, RouteName } from '../contract/routes.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Download } from './download.ts'

type HandlerOf<A> = A extends { kind: 'one'; codec: Codec<infer T> }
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

export type UploadRoute = 'add' | 'addBlocks' | 'upload'
export type TokenRoute = 'tokens' | 'createToken' | 'createUploadToken' | 'revokeToken'

/** A handler for each route in `ROUTES`, except the uploads. */
export type Handlers = { readonly [N in Exclude<RouteName, UploadRoute>]: HandlerOf<AnswerOf<N>> }
