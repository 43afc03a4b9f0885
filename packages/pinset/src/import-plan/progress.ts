import { hash } from 'node:crypto'
import { nanosOf, type Pin, PinType } from '@cluster/interface'
import { optionsOf } from './merge.ts'
import type { ReadPin } from './read.ts'

/** The location (`at`) reported for a failure that concerns the whole source rather than one item. */
export const THE_SOURCE = 'the source'

/** The number of pins with each outcome of an import. `read` is the sum of all other counts except `unpinned`. */
export interface Tally {
  read: number
  pinned: number
  /** The pin existed and was changed. */
  improved: number
  /** The pin existed and needed no change. */
  unchanged: number
  expired: number
  /**
   * The number of shards and cluster DAGs, which are the parts of sharded content. The root pin (meta pin) of such
   * content is not included.
   */
  sharded: number
  /** The number of CIDs that Kubo lists as indirect pins, which other pins contain. */
  indirect: number
  failed: number
  /** The number of pins that were unpinned because they are not in the mirrored source. */
  unpinned: number
}

export interface Observer {
  /** Called after each change, or for each planned change in a dry run. */
  onChange(what: 'added' | 'changed' | 'removed', pin: Pin): Promise<void>
  /** Called for each item that fails. `at` is its location in the source, such as `line 3`. */
  onFailure(at: string, cid: string | undefined, why: string): void
  onProgress(tally: Readonly<Tally>): void
}

/** Counts the outcomes of one pass over a source. */
export class Progress {
  readonly tally: Tally = {
    read: 0,
    pinned: 0,
    improved: 0,
    unchanged: 0,
    expired: 0,
    sharded: 0,
    indirect: 0,
    failed: 0,
    unpinned: 0,
  }
  readonly observer: Observer
  /** Whether a pin or the source as a whole has failed. The tally counts only the pins. */
  hasFailed = false

  constructor(observer: Observer) {
    this.observer = observer
  }

  count(result: keyof Tally, pins = 1): void {
    this.tally[result] += pins
    this.observer.onProgress(this.tally)
  }

  fail(at: string, cid: string | undefined, why: string): false {
    this.hasFailed = true
    if (at !== THE_SOURCE) this.tally.failed++
    this.observer.onFailure(at, cid, why)
    return false
  }
}

/** A digest for detecting changes to a pin, which takes less memory than the pin itself. */
export const digestOf = (pin: Pin): string =>
  hash(
    'sha1',
    JSON.stringify(optionsOf(pin), (_, value) => (typeof value === 'bigint' ? `${value}` : value)),
    'base64',
  )

/** Why a pin is skipped, if it is. `now` is in Unix milliseconds. */
export function skipReason(item: ReadPin, now: number): 'expired' | 'sharded' | 'indirect' | undefined {
  const { expireAt = 0n, type } = item.value
  if (item.isIndirect) return 'indirect'
  if (expireAt !== 0n && expireAt <= nanosOf(now)) return 'expired'
  return type === PinType.clusterDag || type === PinType.shard ? 'sharded' : undefined
}

export const unsupportedReason = ({ type, cid, name }: Pin): string =>
  type === PinType.meta
    ? `${name === '' ? 'this content' : JSON.stringify(name)} is sharded, and shards can only be created by an upload. If a peer has space for` +
      ` all of it, run \`ipfs-cluster-ctl pin add ${cid}\`, then repeat this import to set its name and metadata`
    : 'pins of this type cannot be imported'
