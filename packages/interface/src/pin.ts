import { withToJson } from './to-json.ts'

/**
 * A CID as a string: v0 in base58btc (`Qm…`), v1 in base32 (`b…`). Always canonical, so equal CIDs are equal strings.
 */
export type CidText = string
/** Text form of a libp2p peer id: the base58btc multihash (`12D3KooW…`, `Qm…`), never a CID. */
export type PeerId = string
/** Text form of a multiaddress. */
export type MultiaddrText = string
/** Nanoseconds since the unix epoch. `undefined` stands for Go's zero time. */
export type UnixNanos = bigint

export const PIN_MODES = ['recursive', 'direct'] as const
export type PinMode = (typeof PIN_MODES)[number]

/** The wire values (docs/internals/go/rpc.md#types). Each is a bit flag, so a filter is a bitmask. */
export const PinType = { bad: 1, data: 2, meta: 4, clusterDag: 8, shard: 16, all: 30 } as const
export type PinType = (typeof PinType)[keyof typeof PinType]

/** The name of each pin type in the REST API and the CLI. */
export const PIN_TYPE_NAMES = {
  [PinType.bad]: 'bad-type',
  [PinType.data]: 'pin',
  [PinType.meta]: 'meta-pin',
  [PinType.clusterDag]: 'clusterdag-pin',
  [PinType.shard]: 'shard-pin',
  [PinType.all]: 'all',
} as const satisfies Record<PinType, string>

const typeOfName: ReadonlyMap<string, PinType> = new Map(
  Object.values(PinType).map((type) => [PIN_TYPE_NAMES[type], type]),
)
export const pinTypeOf = (name: string): PinType | undefined => typeOfName.get(name)

/**
 * How deep a pin reaches into the DAG. -1 pins the whole DAG (recursive), 0 pins only the root block (direct), and a
 * positive number pins that many levels below the root.
 */
export type PinDepth = number
export const depthOfMode = (mode: PinMode): PinDepth => (mode === 'direct' ? 0 : -1)
export const modeOfDepth = (depth: PinDepth): PinMode => (depth === 0 ? 'direct' : 'recursive')

export interface PinOptions {
  /** 0 means the cluster default. -1 means every peer, in which case both minimum and maximum are -1. */
  replicationFactorMin: number
  replicationFactorMax: number
  name: string
  mode: PinMode
  /** In bytes; 0 means the default. Only used by sharded adds. */
  shardSize: bigint
  userAllocations: readonly PeerId[]
  expireAt: UnixNanos | undefined
  metadata: Readonly<Record<string, string>>
  pinUpdate: CidText | undefined
  /** Addresses of IPFS nodes that have the content. Each ends in `/p2p/<id>`. */
  origins: readonly MultiaddrText[]
}

/** A pin of the pinset. Empty `allocations` mean every peer. */
export interface Pin extends PinOptions {
  cid: CidText
  type: PinType
  allocations: readonly PeerId[]
  maxDepth: PinDepth
  reference: CidText | undefined
  timestamp: UnixNanos | undefined
}

/** A pin as the APIs show it. */
export interface SizedPin extends Pin {
  /** Bytes of the content, if they are known. Not part of the replicated state. */
  size?: number
}

export const defaultPinOptions = (): PinOptions => ({
  replicationFactorMin: 0,
  replicationFactorMax: 0,
  name: '',
  mode: 'recursive',
  shardSize: 0n,
  userAllocations: [],
  expireAt: undefined,
  metadata: {},
  pinUpdate: undefined,
  origins: [],
})

/** Creates an unallocated pin for `cid`, with the depth that its mode implies. */
export const pinOf = (cid: CidText, options: Partial<PinOptions> = {}): Pin => {
  const full = { ...defaultPinOptions(), ...options }
  return withToJson({
    ...full,
    cid,
    type: PinType.data,
    allocations: [],
    maxDepth: depthOfMode(full.mode),
    reference: undefined,
    timestamp: undefined,
  })
}

/** A pin after `JSON.stringify` and `JSON.parse`: bigints are decimal strings, and undefined fields are absent. */
export interface StringifiedPin
  extends Omit<SizedPin, 'shardSize' | 'expireAt' | 'timestamp' | 'pinUpdate' | 'reference'> {
  shardSize: string
  expireAt?: string
  timestamp?: string
  pinUpdate?: CidText
  reference?: CidText
}

/** Restores a pin that `JSON.stringify` wrote. It validates only the bigints, so it is not for untrusted input. */
export const revivePin = (json: StringifiedPin): SizedPin =>
  withToJson({
    ...json,
    shardSize: BigInt(json.shardSize),
    expireAt: json.expireAt === undefined ? undefined : BigInt(json.expireAt),
    timestamp: json.timestamp === undefined ? undefined : BigInt(json.timestamp),
    pinUpdate: json.pinUpdate,
    reference: json.reference,
  })

export const isEverywhere = (pin: Pick<Pin, 'allocations'>): boolean => pin.allocations.length === 0
export const isAllocatedTo = (pin: Pick<Pin, 'allocations'>, peer: PeerId): boolean =>
  isEverywhere(pin) || pin.allocations.includes(peer)

/** Default shard size in bytes. */
export const DEFAULT_SHARD_SIZE = 104_857_600n
