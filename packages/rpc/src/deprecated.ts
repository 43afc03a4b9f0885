/** Internals and former names that the first release exported. They stay importable, but should not be used. */

export {
  /** @deprecated Import it from `@cluster/interface/forms`. */
  canonicalCid,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  cidFromBytes,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  cidToBytes,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  fromSnapshotKey,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  multiaddrFromBytes,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  multiaddrToBytes,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  peerFromBytes,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  peerToBytes,
  /** @deprecated Import it from `@cluster/interface/forms`. */
  snapshotKey,
} from '@cluster/interface/forms'
export type {
  /** @deprecated Use `RpcClientDeps`. */
  RpcClientDeps as RpcClientParts,
} from './client.ts'
export {
  /** @deprecated An internal. */
  blockCodec,
  /** @deprecated An internal. */
  type FieldsFor,
  /** @deprecated An internal. */
  ipfsIdCodec,
  /** @deprecated An internal. */
  metricFields,
  /** @deprecated An internal. */
  peerInfoCodec,
  /** @deprecated An internal. */
  pinInfoCodec,
  /** @deprecated An internal. */
  pinOptionsFields,
  /** @deprecated An internal. */
  pinStatusFields,
  /** @deprecated An internal. */
  repoGcCodec,
  /** @deprecated An internal. */
  repoStatCodec,
  /** @deprecated An internal. */
  type SentBlock,
  /** @deprecated An internal. */
  versionCodec,
} from './cluster-types.ts'
export type {
  /** @deprecated Use `StreamOpenerDeps`. */
  StreamOpenerDeps as StreamOpenerParts,
} from './open-stream.ts'
export type {
  /** @deprecated Use `RpcServerDeps`. */
  RpcServerDeps as RpcServerParts,
} from './server.ts'
export type {
  /** @deprecated Use `StreamTimeouts`. */
  StreamTimeouts as Patience,
} from './timeouts.ts'
