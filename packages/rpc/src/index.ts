/**
 * RPC over libp2p, compatible with go-libp2p-gorpc, and the methods and types of IPFS Cluster.
 *
 * @example
 * ```ts
 * import { noise } from '@chainsafe/libp2p-noise'
 * import { yamux } from '@chainsafe/libp2p-yamux'
 * import { int } from '@cluster/msgpack'
 * import { defineMethods, RpcClient, RpcServer, streamOpener, unary } from '@cluster/rpc'
 * import { tcp } from '@libp2p/tcp'
 * import { createLibp2p } from 'libp2p'
 *
 * const options = () => ({ transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()] })
 * const local = await createLibp2p(options())
 * const remote = await createLibp2p({ ...options(), addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] } })
 * await local.dial(remote.getMultiaddrs())
 *
 * const methods = defineMethods({ 'Math.Double': unary({ arg: int(), reply: int(), access: 'open' }) })
 * const common = { methods, protocol: '/math/1.0.0' }
 * const server = new RpcServer({ ...common, libp2p: remote, handlers: { 'Math.Double': async (n) => 2 * n } })
 * await server.start()
 * const client = new RpcClient({ ...common, openStream: streamOpener({ libp2p: local }) })
 * console.log(await client.call(remote.peerId.toString(), 'Math.Double', 21)) // 42
 *
 * await server.stop()
 * await Promise.all([local.stop(), remote.stop()])
 * ```
 */

export { RpcClient, type RpcClientDeps } from './client.ts'
export { CLUSTER_RPC_PROTOCOL, clusterMethods } from './cluster-methods.ts'
export {
  metricCodec,
  peerInfoCodec,
  pinCodec,
  pinFields,
  pinInfoCodec,
  pinInfoListCodec,
  type SentBlock,
} from './cluster-types.ts'
export { type Answer, callAll, type FanOutOptions, streamAll } from './fan-out.ts'
export { type Answers, answers, type CallerOptions, type Callers, callers } from './functions.ts'
export type { Carrier } from './header.ts'
export {
  type Access,
  type ArgOf,
  type CallContext,
  type ClosedMethod,
  closed,
  defineMethods,
  type Handler,
  type Handlers,
  type Method,
  type MethodOptions,
  type Methods,
  type ReplyOf,
  type StreamingMethod,
  type StreamingName,
  streaming,
  type UnaryMethod,
  type UnaryName,
  unary,
} from './methods.ts'
export { type StreamOpenerDeps, streamOpener } from './open-stream.ts'
export type { CallOptions } from './outgoing-call.ts'
export { ifSupported, lacksMethod, NOT_FOUND } from './remote-error.ts'
export { cid, maybeCid, maybePeerId, multiaddr, peerId, requiredCid, requiredPeerId, time } from './scalars.ts'
export { type IncomingCall, RpcServer, type RpcServerDeps } from './server.ts'
export type { StreamTimeouts } from './timeouts.ts'
