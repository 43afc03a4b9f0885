import { hash } from 'node:crypto'
import { nanosOf, type Pin, PinType } from '@cluster/interface'
import { optionsOf } from './merge.ts'

/** The place of a failure that concerns the source as a whole, and none of its items. */
export const THE_SOURCE = 'the source'

/** The number of pins for each result. Together they are `read`, except for `unpinned`. */
export interface Tally {
  read: number
  pinned: number
  /** The cluster had the pin, which was changed. */
  improved: number
  /** The cluster had the pin already, and there was nothing to change. */
  unchanged: number
  expired: number
  /** Shards and cluster DAGs. They belong to another pin, which is counted itself. */
  sharded: number
  failed: number
  /** The cluster had the pin, and the mirrored source has not. */
  unpinned: number
}

export interface Observer {
  /** Called after each single change, or with what would be changed in a dry run. */
  onChange(what: 'added' | 'changed' | 'removed', pin: Pin): Promise<void>
  /** `at` says where the pin stands in the source. */
  onFailure(at: string, cid: string | undefined, why: string): void
  onProgress(tally: Readonly<Tally>): void
}

/** Counts the results of one reading of a source. */
export class Progress {
  readonly tally: Tally = {
    ...{ read: 0, pinned: 0, improved: 0, unchanged: 0, expired: 0, sharded: 0, failed: 0, unpinned: 0 },
  }
  readonly observer: Observer

  constructor(observer: Observer) {
    this.observer = observer
  }

  count(result: keyof Tally, pins = 1): void {
    this.tally[result] += pins
    this.observer.onProgress(this.tally)
  }

  fail(at: string, cid: string | undefined, why: string): false {
    this.tally.failed++
    this.observer.onFailure(at, cid, why)
    return false
  }
}

/** Tells two states of a pin apart. It takes less memory than the pin. */
export const digestOf = (pin: Pin): string =>
  hash(
    'sha1',
    JSON.stringify(optionsOf(pin), (_, value) => (typeof value === 'bigint' ? `${value}` : value)),
    'base64',
  )

/** Why a pin of a source is not imported. `now` is in unix milliseconds. */
export function skipReason({ expireAt = 0n, type }: Pin, now: number): 'expired' | 'sharded' | undefined {
  if (expireAt !== 0n && expireAt <= nanosOf(now)) return 'expired'
  return type === PinType.clusterDag || type === PinType.shard ? 'sharded' : undefined
}

export const whyNot = ({ type, cid, name }: Pin): string =>
  type === PinType.meta
    ? `${name === '' ? 'this content' : JSON.stringify(name)} is sharded, which only an upload can do. If a peer has room for` +
      ` all of it, run \`ipfs-cluster-ctl pin add ${cid}\`, then this import again for its name and metadata`
    : 'its type cannot be pinned'
