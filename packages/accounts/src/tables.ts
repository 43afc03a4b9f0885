import type { Bucket, CidText, ObjectName, PeerId, Rows, UploadName, Usage } from '@cluster/interface'
import { KEYS, positionOf } from './keys.ts'
import type { Former, StoredAccount, StoredEntry, StoredRequest, TokenRecord } from './records.ts'

export interface StoredUsage extends Usage {
  /** The `createdAt` of the newest request so far. */
  readonly latest: number
  /** The size of the history, in KiB. */
  readonly history: number
  /** The sum of the requests' credits. These bytes are freed whether the replacements succeed or fail. */
  readonly credit?: number | undefined
  /** How many of `pins` are entries. The counts by status leave them out. */
  readonly entries?: number | undefined
}

/** A bucket exists while it has a request or an object. An undo can bring back an object without that request. */
export interface StoredBucket extends Bucket {
  readonly hasRequest: boolean
}

/** The row of a slot: the `createdAt` of its request and, for an object, what a listing shows. */
export type ObjectSlot = readonly [createdAt: number, cid: CidText, size: number, etag: string, modifiedAt: number]
export type Slot = ObjectSlot | readonly [createdAt: number]

/** For one CID: how many requests of an account ask for the same replication and depth. The latest come first. */
export type Need = readonly [
  account: string,
  min: number,
  max: number,
  depth: number,
  requests: number,
  areEntries?: true,
]

export interface NamedPin {
  /** The `createdAt` of each version, newest first. */
  readonly versions: readonly number[]
  readonly keep: number
  /** Set by a restore or an undo, whose versions must not be released at once. The next new version clears it. */
  readonly isFrozen?: boolean
}

const NO_USAGE: StoredUsage = { pins: 0, bytes: 0, queued: 0, pinning: 0, pinned: 0, failed: 0, latest: 0, history: 0 }

/** Typed lookups of rows. Only the state machine writes rows, so they are not validated again. */
export class Tables {
  readonly #rows: Pick<Rows, 'get'>

  constructor(rows: Pick<Rows, 'get'>) {
    this.#rows = rows
  }

  /** Whether the log has held a command, which only some peers understand. */
  get isInUse(): boolean {
    return this.#rows.get(KEYS.inUse) !== undefined
  }

  /** Whether an account has ever been created. */
  get isEnabled(): boolean {
    return this.#rows.get(KEYS.enabled) !== undefined
  }

  /** The version of the rules that commands are applied by (README.md#versions). */
  get version(): number {
    return this.#read(KEYS.version) ?? 1
  }

  /** Whether no request is charged by the rules of version 1 any more. */
  get isRecounted(): boolean {
    return this.#rows.get(KEYS.recounted) !== undefined
  }

  /** The members when a command last listed them. */
  get members(): readonly PeerId[] {
    return this.#read(KEYS.members) ?? []
  }

  account(name: string): StoredAccount | undefined {
    return this.#read(KEYS.account(name))
  }

  token(id: string): TokenRecord | undefined {
    return this.#read(KEYS.token(id)) ?? this.#read(KEYS.temporaryToken(id))
  }

  /** When a token, or one that it was made from, was revoked. An ancestor is only deleted once all of them have expired. */
  revokedAt(token: TokenRecord): number | undefined {
    const ancestors = token.ancestors?.map((id) => this.token(id) ?? { revokedAt: token.createdAt }) ?? []
    return [token, ...ancestors].find(({ revokedAt }) => revokedAt !== undefined)?.revokedAt
  }

  /** How many stored tokens descend from `root`. Without it, counts the upload tokens that administrators created. */
  temporaryTokenCount(account: string, root: string | undefined): number {
    return this.#read(KEYS.temporaryTokenCount(account, root)) ?? 0
  }

  lastUse(id: string): number | undefined {
    return this.#read(KEYS.lastUse(id))
  }

  /** How many of an account's requests for a CID have each size. */
  sizes(account: string, cid: CidText): readonly (readonly [size: number, requests: number])[] {
    return this.#read(KEYS.sizes(account, cid)) ?? []
  }

  usage(account: string): StoredUsage {
    return this.#read(KEYS.usage(account)) ?? NO_USAGE
  }

  request(account: string, id: string): StoredRequest | undefined {
    const createdAt = this.#read<number>(KEYS.id(account, id))
    return createdAt === undefined ? undefined : this.requestAt(account, createdAt)
  }

  requestAt(account: string, createdAt: number): StoredRequest | undefined {
    const position = positionOf(createdAt)
    return this.#read(KEYS.requests(account) + position) ?? this.#read(KEYS.entries(account) + position)
  }

  bucket(account: string, name: string): StoredBucket | undefined {
    return this.#read(KEYS.bucket(account, name))
  }

  object(account: string, { bucket, key }: ObjectName): StoredEntry<'object'> | undefined {
    return this.#occupant(account, KEYS.object(account, bucket, key))
  }

  upload(account: string, { bucket, key, uploadId }: UploadName): StoredEntry<'upload'> | undefined {
    return this.#occupant(account, KEYS.upload(account, bucket, key, uploadId))
  }

  part(account: string, uploadId: string, number: number): StoredEntry<'part'> | undefined {
    return this.#occupant(account, KEYS.part(account, uploadId, number))
  }

  /** The caller knows the kind from the index in which it has found `createdAt`. */
  entryAt<T extends StoredEntry>(account: string, createdAt: number): T | undefined {
    return this.#read(KEYS.entries(account) + positionOf(createdAt))
  }

  needs(cid: CidText): readonly Need[] {
    return this.#read(KEYS.needs(cid)) ?? []
  }

  named(account: string, name: string): NamedPin {
    return this.#read(KEYS.versions(account, name)) ?? { versions: [], keep: 1 }
  }

  former(account: string, index: number): Former | undefined {
    return this.#read(KEYS.history(account, index))
  }

  #occupant<T extends StoredEntry>(account: string, key: string): T | undefined {
    const slot = this.#read<Slot>(key)
    return slot && this.entryAt(account, slot[0])
  }

  #read<T>(key: string): T | undefined {
    const text = this.#rows.get(key)
    return text === undefined ? undefined : JSON.parse(text)
  }
}
