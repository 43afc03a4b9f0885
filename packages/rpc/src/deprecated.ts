/** Internals and former names that the first release exported. Kept for compatibility only. */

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
  /** @deprecated Internal; not part of the public API. */
  blockCodec,
  /** @deprecated Internal; not part of the public API. */
  type FieldsFor,
  /** @deprecated Internal; not part of the public API. */
  ipfsIdCodec,
  /** @deprecated Internal; not part of the public API. */
  metricFields,
  /** @deprecated Internal; not part of the public API. */
  peerInfoCodec,
  /** @deprecated Internal; not part of the public API. */
  pinInfoCodec,
  /** @deprecated Internal; not part of the public API. */
  pinOptionsFields,
  /** @deprecated Internal; not part of the public API. */
  pinStatusFields,
  /** @deprecated Internal; not part of the public API. */
  repoGcCodec,
  /** @deprecated Internal; not part of the public API. */
  repoStatCodec,
  /** @deprecated Internal; not part of the public API. */
  type SentBlock,
  /** @deprecated Internal; not part of the public API. */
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
