import type { CidText, Pin } from '@cluster/interface'
import type { PinsetPoint } from '../rpc/methods.ts'
import type { PinLedger } from '../tracker/ledger.ts'

/**
 * - `former`: the ledger is new. The cluster's pins are identified by the former ledger and by their names in IPFS.
 * - `named`: only by their names. The former ledger has been processed, or predates this peer's later pins and unpins.
 * - `done`: the ledger has all of the cluster's pins.
 */
export const ADOPTION_STAGES = ['former', 'named', 'done'] as const
export type AdoptionStage = (typeof ADOPTION_STAGES)[number]

/** The pinset and the ledger that a peer had before it was removed or cleaned. */
export interface FormerState extends AsyncDisposable {
  /** The ID of its cluster; undefined if Go peers bootstrapped that cluster. */
  readonly clusterId: string | undefined
  /** Undefined if the pinset cannot be read. */
  readonly point: PinsetPoint | undefined
  readonly ledger: PinLedger
  get(cid: CidText): Promise<Pin | undefined>
}

export interface AdoptionStore {
  /** Undefined for a new ledger, or one written by an earlier release. */
  stage(): Promise<AdoptionStage | undefined>
  /** Resolves once the stage is on disk, after all earlier writes to the ledger. */
  setStage(stage: AdoptionStage): Promise<void>
  /** The most recent former state with a non-empty ledger, unless it is retired. */
  openFormer(): Promise<FormerState | undefined>
  /** Makes `openFormer` ignore all former states that exist now. */
  retireFormer(): Promise<void>
  /** Overwrites the operator's list of orphaned pins. Returns its path, or undefined if there are no orphans. */
  saveOrphans(cids: AsyncIterable<CidText>): Promise<string | undefined>
}
