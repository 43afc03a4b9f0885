/** Deprecated aliases of released names. */

import { PinKey } from './pin-kinds.ts'

export {
  /** @deprecated Use `addressTypoHint`. */
  addressTypoHint as slipInAddress,
} from './address-text.ts'
export type {
  /** @deprecated Use `BackupTrailer`. */
  BackupTrailer as BackupFacts,
} from './backup.ts'
export {
  /** @deprecated Use `backupTrailerOf`. */
  backupTrailerOf as backupFactsOf,
} from './backup.ts'
export {
  /** @deprecated Use `cidTypoHint`. */
  cidTypoHint as slipInCid,
  /** @deprecated Use `isCommonCid`. */
  isCommonCid as isUsualCid,
} from './cid-text.ts'
export {
  /** @deprecated Use `diagnoseJsonError`. */
  diagnoseJsonError as faultOfJson,
} from './json-error.ts'
export {
  /** @deprecated Use `announceListenAddresses`. */
  announceListenAddresses as tellListening,
  /** @deprecated Use `selfDialGater`. */
  selfDialGater as neverItself,
} from './listening.ts'
export type {
  /** @deprecated Use `ReplicaSource`. */
  ReplicaSource as CopiesOf,
} from './ports.ts'
export {
  /** @deprecated Use `replicationStatusOf`. */
  replicationStatusOf as standingOf,
} from './replacement.ts'
export type {
  /** @deprecated Use `Requester`. */
  Requester as Asker,
} from './runtime.ts'
export {
  /** @deprecated Use `decodeLossy`. */
  decodeLossy as decodeLoosely,
} from './text.ts'

/** @deprecated Use `PinKey.uploadFor`. */
export const UPLOAD_FOR = PinKey.uploadFor
/** @deprecated Use `PinKey.uploadKeep`. */
export const UPLOAD_KEEP = PinKey.uploadKeep
/** @deprecated Use `PinKey.requestedBy`. */
export const REQUESTED_BY = PinKey.requestedBy
/** @deprecated Use `PinKey.versionOf`. */
export const VERSION_OF = PinKey.versionOf
