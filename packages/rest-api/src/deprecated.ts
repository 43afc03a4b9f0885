/** Deprecated aliases of released names. */

export type {
  /** @deprecated Use `RequestRecord`. */
  RequestRecord as Answered,
} from './http/fastify-handler.ts'
export type {
  /** @deprecated Use `RestServerDeps`. */
  RestServerDeps as RestServerParts,
} from './rest/server.ts'
