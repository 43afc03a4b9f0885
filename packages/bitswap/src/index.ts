/**
 * Bitswap 1.2.0 over the existing connections of a libp2p node.
 *
 * @example
 * ```ts
 * import { noise } from '@chainsafe/libp2p-noise'
 * import { yamux } from '@chainsafe/libp2p-yamux'
 * import { Bitswap, cidOfKey } from '@cluster/bitswap'
 * import { silentLogger, systemClock } from '@cluster/runtime'
 * import { tcp } from '@libp2p/tcp'
 * import { createLibp2p } from 'libp2p'
 *
 * async function start(blocks) {
 *   const addresses = { listen: ['/ip4/127.0.0.1/tcp/0'] }
 *   const node = await createLibp2p({ addresses, transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()] })
 *   const repo = { has: async (key) => blocks.has(key), get: async (key) => blocks.get(key) }
 *   const bitswap = new Bitswap(node, { repo, clock: systemClock, logger: silentLogger })
 *   await bitswap.start()
 *   return { node, bitswap }
 * }
 *
 * const key = 'EiAs8k26X7CjDiboOyrFueKeGxYeXB-nQl5zBDNik4uYJA' // the multihash of "hello"
 * const [a, b] = [await start(new Map([[key, Buffer.from('hello')]])), await start(new Map())]
 * await b.node.dial(a.node.getMultiaddrs())
 * console.log(Buffer.from(await b.bitswap.fetch(cidOfKey(key), AbortSignal.timeout(10_000))).toString()) // hello
 * await Promise.all([a.node.stop(), b.node.stop()])
 * ```
 */

export { cidOfKey, keyOf } from '@cluster/connector-kit'
export { Bitswap, type BitswapOptions } from './bitswap.ts'
export type { BlockSource } from './responder.ts'
export { PROTOCOL as BITSWAP_PROTOCOL } from './streams.ts'
