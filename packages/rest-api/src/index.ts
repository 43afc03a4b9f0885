/**
 * The REST API of IPFS Cluster, as a fastify plugin and as a server. The IPFS proxy, the pinning service and the typed
 * client have their own entry points (`@cluster/rest-api/proxy`, ...).
 *
 * @example
 * ```ts
 * import { restApi } from '@cluster/rest-api'
 * import { fastify } from 'fastify'
 *
 * const app = fastify()
 * app.register(restApi, { cluster: { version: () => '1.0.0' } })
 * console.log((await app.inject('/version')).body.trim()) // {"version":"1.0.0"}
 * ```
 */

export { type RestApiConfig, restApiConfig } from './http/config.ts'
export { lenientPaths, type RequestRecord } from './http/fastify-handler.ts'
export type { HttpService } from './http/http-service.ts'
export type { ApiOptions } from './http/plugin-options.ts'
export { restApi } from './rest/plugin.ts'
export { createRestServer, type RestServer, type RestServerDeps, type RestServerOptions } from './rest/server.ts'
