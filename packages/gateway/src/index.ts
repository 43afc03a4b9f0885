/**
 * An IPFS HTTP gateway for any source of blocks. Its settings have an entry point of their own, which loads no server
 * code (`@cluster/gateway/section`).
 *
 * @example
 * ```ts
 * import { createGateway } from '@cluster/gateway'
 * import { gatewaySection } from '@cluster/gateway/section'
 *
 * const hello = 'bafkreicysg23kiwv34eg2d7qweipxwosdo2py4ldv42nbauguluen5v6am'
 * const missing = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
 * const blocks = new Map([[hello, Buffer.from('hello\n')]])
 *
 * const config = gatewaySection.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
 * const gateway = createGateway({ source: { get: async (cid) => blocks.get(cid) } }, config)
 * await gateway.start()
 *
 * const url = `http://127.0.0.1:${gateway.addresses[0]?.split('/').at(-1)}/ipfs`
 * const response = await fetch(`${url}/${hello}`)
 * console.log((await response.text()).trim()) // hello
 * console.log((await fetch(`${url}/${missing}`)).status) // 404
 * await gateway.stop()
 * ```
 */

export type { ResponseKind } from './answer.ts'
export { createGateway, type GatewayDeps, type GatewayOptions, type ResponseRecord } from './gateway.ts'
