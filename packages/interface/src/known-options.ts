import type { PinOptions, SizedPin } from './pin.ts'
import type { AddedOutput, AddOptions } from './ports.ts'
import type { GlobalPinInfo } from './status.ts'

type Keys<T> = Readonly<Record<Exclude<keyof T, keyof PinOptions>, true>>

const PIN_OPTIONS = {
  name: true,
  mode: true,
  replicationFactorMin: true,
  replicationFactorMax: true,
  shardSize: true,
  userAllocations: true,
  expireAt: true,
  metadata: true,
  pinUpdate: true,
  origins: true,
} as const satisfies Record<keyof PinOptions, true>

const ADD_OPTIONS: Keys<AddOptions> = {
  local: true,
  recursive: true,
  hidden: true,
  wrap: true,
  shard: true,
  noPin: true,
  streamChannels: true,
  progress: true,
  format: true,
  layout: true,
  chunker: true,
  rawLeaves: true,
  hashFunction: true,
  cidVersion: true,
  noCopy: true,
  preserveMode: true,
  preserveMtime: true,
  sizeHint: true,
  distinctSize: true,
  maxFileLinks: true,
  hamtSizeEstimation: true,
  verify: true,
  keep: true,
  isConfirmed: true,
  isIncomplete: true,
  acceptsLoss: true,
  takesOver: true,
  ifCurrent: true,
}

/**
 * The properties, other than options, of the objects that the client returns (pins, statuses and the output of `add`).
 * These properties are tolerated, because callers may reuse such an object as pin options.
 */
const RESULT_KEYS: Keys<SizedPin> & Keys<GlobalPinInfo> & Keys<AddedOutput> = {
  cid: true,
  type: true,
  allocations: true,
  maxDepth: true,
  reference: true,
  timestamp: true,
  size: true,
  created: true,
  peerMap: true,
  replicas: true,
  replication: true,
  bytes: true,
  kept: true,
  keptName: true,
  version: true,
  loss: true,
  singleCopy: true,
  url: true,
}

/**
 * Throws TypeError for unknown pin or add options. For example, if `expireIn` were silently ignored, the pin would
 * never expire. `options` may also be a pin or a status that the client returned.
 */
export function rejectUnknownPinOptions(options: object, call: 'pin' | 'add'): void {
  const names = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name]))
  // Detect whether `options` is a pin or status that the client returned. Keys such as `allocations` and `replicas` are no
  // evidence of that: a caller may have written them by mistake, meaning `userAllocations` or the replication factors.
  const isResult = names.some(
    (name) => !['allocations', 'replicas', 'replication'].includes(name) && Object.hasOwn(RESULT_KEYS, name),
  )
  const accepted = [PIN_OPTIONS, call === 'add' ? ADD_OPTIONS : {}, isResult ? RESULT_KEYS : {}]
  const unknown = names.filter((name) => !accepted.some((known) => Object.hasOwn(known, name)))
  if (unknown.length === 0) return
  const known = Object.keys({ ...PIN_OPTIONS, ...(call === 'add' && ADD_OPTIONS) })
  throw new TypeError(`unknown ${call} option: ${unknown.join(', ')}. Valid options: ${known.join(', ')}`)
}
