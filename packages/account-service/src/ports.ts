/** What accounts need from the parts of a peer that are above this package. */

import type { RequestRecord } from '@cluster/accounts'
import type {
  AbortOptions,
  AddedOutput,
  AddOptions,
  AddSource,
  CidText,
  DagLink,
  Operations,
  PeerId,
  Pin,
  Replication,
  UnixNanos,
  UploadPart,
} from '@cluster/interface'
import type { Caller, ClaimHandlers } from '@cluster/peer-kit'
import type { Progress, ProgressQuestion } from '@cluster/peer-kit/rpc'
import type { UploadOptions } from './upload-owner.ts'

export interface Claims {
  handlersOf(caller: Caller): ClaimHandlers
  /** Chooses the peers for a claim. The caller reserves `size` on those that are `gained`. Throws NOT_ENOUGH_PEERS. */
  allocate(
    pin: Pin,
    current: readonly PeerId[],
    options: { readonly preferred: readonly PeerId[] } & AbortOptions,
  ): Promise<{ allocations: readonly PeerId[]; gained: readonly PeerId[]; size: number | undefined }>
  /** Whether a time that has passed on this peer has also passed on a majority of the voters. */
  isPastForMajority(time: UnixNanos): boolean
}

export interface Placement {
  /** Chooses the peers for content whose CID is not known yet. Throws NOT_ENOUGH_PEERS. */
  allocate(pin: Pin, current: readonly PeerId[], options: AbortOptions): Promise<readonly PeerId[]>
  isUp(peer: PeerId): boolean
  bestCandidates(count: number): readonly PeerId[]
  holdersToKeep(pin: Pin, edited: Pin): readonly PeerId[] | undefined
  reserve(peers: readonly PeerId[], size?: number): void
  readonly versions: {
    pinsOf(
      named: Pick<RequestRecord, 'account' | 'name'>,
      former?: Pick<RequestRecord, 'cid' | 'mode' | 'isWrapped'>,
    ): Promise<readonly Pin[]>
    holdersOf(pins: readonly Pin[]): readonly PeerId[]
    intend(pin: Pin, allocations: readonly PeerId[]): void
  }
}

export interface Inquiry {
  reported(
    items: readonly { readonly question: ProgressQuestion; readonly peers: readonly PeerId[] }[],
  ): Promise<readonly ReadonlyMap<PeerId, Progress>[]>
}

export interface Holdings {
  ask(options: AbortOptions): Inquiry
  readonly verdicts: {
    expectedPeers(pin: Pin): readonly PeerId[]
    reachable(rule: 'up'): ReadonlySet<PeerId>
    byProgress(
      pin: Pin,
      answers: ReadonlyMap<PeerId, Progress>,
      rules: { readonly minimum: number; readonly ageMs: number },
    ): Replication
  }
}

type Upload<T> = (input: AsyncIterable<T>, addOptions: AddOptions, options: UploadOptions) => AsyncIterable<AddedOutput>

/** Uploads and downloads without any check of the caller. */
export interface Content extends Pick<Operations, 'missingBlocks' | 'fileAt' | 'dagAt' | 'entriesAt'> {
  readonly add: Upload<AddSource>
  readonly addCar: Upload<Uint8Array>
  readonly addBlocks: Upload<UploadPart>
  /** Has the collections of all peers spare a DAG, as they do while it is downloaded. */
  hold(root: CidText): Disposable
  /** Adds the concatenation of files that the cluster has stored with CID version 1 and the default options. */
  addJoined(files: readonly DagLink[], addOptions: AddOptions, options: UploadOptions): AsyncIterable<AddedOutput>
}
