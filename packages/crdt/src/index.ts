/**
 * A durable Merkle-CRDT key-value store that is wire-compatible with go-ds-crdt.
 *
 * @example
 * ```ts
 * import { mkdtemp } from 'node:fs/promises'
 * import { tmpdir } from 'node:os'
 * import { CrdtStore, MerkleCrdt } from '@cluster/crdt'
 * import { ClassicLevel } from 'classic-level'
 *
 * const replicas = []
 * const transport = {
 *   broadcast: async (message) => replicas.forEach((replica) => replica.receive(message)),
 *   fetch: async (cid) => (await Promise.all(replicas.map((replica) => replica.block(cid)))).find(Boolean),
 * }
 * const open = async () => CrdtStore.open(new ClassicLevel(await mkdtemp(`${tmpdir()}/crdt-`), { valueEncoding: 'view' }))
 * const [a, b] = [await open(), await open()]
 * const merged = Promise.withResolvers()
 * replicas.push(new MerkleCrdt({ store: a, transport }), new MerkleCrdt({ store: b, transport, onChange: merged.resolve }))
 *
 * await replicas[0].write([{ key: '/greeting', value: Buffer.from('hello') }])
 * await merged.promise
 * console.log(Buffer.from(b.get('/greeting')).toString()) // hello
 * await Promise.all(replicas.map((replica) => replica.stop()))
 * ```
 */

export type { Dag, DagState } from './dag.ts'
export { dotOf } from './dot.ts'
export type { Level } from './level.ts'
export { type Delta, deltasByKey, type Element, type KeyDelta, mergeKey, type NodeId } from './merge.ts'
export { type Overwritten, overwrittenBy } from './overwritten.ts'
export { type CrdtConfig, defaultCrdtConfig, MerkleCrdt, type MerkleCrdtOptions } from './replica.ts'
export { type Change, type Committed, CrdtStore, type Write } from './store.ts'
export type { CrdtTransport } from './transport.ts'
export {
  bytesOfKey,
  cidOfNode,
  type DagNode,
  decodeBroadcast,
  decodeNode,
  encodeBroadcast,
  encodeNode,
  keyOfBytes,
  topicOf,
} from './wire.ts'
