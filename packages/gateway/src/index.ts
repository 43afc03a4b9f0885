/**
 * An IPFS HTTP gateway for any source of blocks. Its settings have an entry point of their own, which loads no server
 * code (`@cluster/gateway/section`).
 *
 * @example
 * ```ts
 * import { createGateway } from '@cluster/gateway'
 * import { gatewaySection } from '@cluster/gateway/section'
 *
 * const source = {
 *   // A real source looks up each CID. This one has only one block.
 *   open: async () => async () => Buffer.from('hello\n'),
 *   resolveSite: async () => undefined,
 *   denylist: async () => ({ isEmpty: true, blocks: () => false, blocksBelow: () => false }),
 * }
 * const gateway = createGateway({ source }, gatewaySection.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }))
 * await gateway.start()
 *
 * const port = gateway.addresses[0]?.split('/').at(-1)
 * const cid = 'bafkreicysg23kiwv34eg2d7qweipxwosdo2py4ldv42nbauguluen5v6am'
 * const response = await fetch(`http://127.0.0.1:${port}/ipfs/${cid}`)
 * console.log((await response.text()).trim()) // hello
 * await gateway.stop()
 * ```
 */

export type { ResponseKind } from './answer.ts'
export { createGateway, type GatewayDeps, type GatewayOptions, type ResponseRecord } from './gateway.ts'
