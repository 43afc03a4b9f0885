/**
 * The S3 endpoint of IPFS Cluster, as a fastify plugin and as a server. Its settings have an entry point of their own,
 * which loads no server code (`@cluster/s3/section`).
 *
 * @example
 * ```ts
 * import { createS3Server } from '@cluster/s3'
 * import { s3Section } from '@cluster/s3/section'
 *
 * const config = s3Section.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
 * // Pass the `cluster` of a peer as `api`, to serve the buckets of its accounts.
 * const server = createS3Server({ api: {} }, config)
 * await server.start()
 *
 * const unsigned = await fetch(`http://127.0.0.1:${server.addresses[0]?.split('/').at(-1)}/photos/cat.jpg`)
 * console.log(unsigned.status) // 403
 * await server.stop()
 * ```
 */

export { type S3Options, s3 } from './plugin.ts'
export { createS3Server, type S3Server, type S3ServerDeps } from './server.ts'
