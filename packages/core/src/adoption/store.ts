import type { CidText, Pin } from '@cluster/interface'
import type { PinsetPoint } from '../rpc/methods.ts'
import type { PinLedger } from '../tracker/ledger.ts'

/**
 * - `former`: the ledger is new. The former ledger and the names of the pins in IPFS tell which pins are the cluster's.
 * - `named`: only the names do. The former ledger is used up, or older than what this peer has pinned and unpinned since.
 * - `done`: the ledger has every pin of the cluster.
 */
export const ADOPTION_STAGES = ['former', 'named', 'done'] as const
export type AdoptionStage = (typeof ADOPTION_STAGES)[number]

/** The pinset and the ledger that a peer had before it was removed or cleaned. */
export interface FormerState extends AsyncDisposable {
  /** The identity of its cluster; undefined where Go peers have founded it. */
  readonly clusterId: string | undefined
  /** Undefined if the pinset cannot be read. */
  readonly point: PinsetPoint | undefined
  readonly ledger: PinLedger
  get(cid: CidText): Promise<Pin | undefined>
}

export interface AdoptionStore {
  /** Undefined for a new ledger, and for one of an earlier release. */
  stage(): Promise<AdoptionStage | undefined>
  /** Resolves when the stage is on disk, after all that was written to the ledger. */
  setStage(stage: AdoptionStage): Promise<void>
  /** The latest former state with entries in its ledger, unless it is retired. */
  openFormer(): Promise<FormerState | undefined>
  /** From now on `openFormer` ignores the former states that exist. */
  retireFormer(): Promise<void>
  /** Replaces the list for the operator. Returns its path, or undefined if there are no orphans. */
  saveOrphans(cids: AsyncIterable<CidText>): Promise<string | undefined>
}
