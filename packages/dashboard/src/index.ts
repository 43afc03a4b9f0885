/**
 * The web dashboard of a cluster peer, as a fastify plugin. It uses the REST API at its parent path.
 *
 * @example
 * ```ts
 * import { dashboard } from '@cluster/dashboard'
 * import { fastify } from 'fastify'
 *
 * const app = fastify()
 * app.register(dashboard)
 * console.log((await app.inject('/ui')).headers.location) // ui/
 * ```
 */

export { type DashboardOptions, dashboard } from './plugin.ts'
