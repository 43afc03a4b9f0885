import type { AbortOptions, CidText, Pin, PinsetPoint } from '@cluster/interface'
import type { PinLedger } from '../tracker/ledger-store.ts'

/**
 * The stages of the scan that fills a new ledger of cluster-made pins with the pins that the cluster created earlier.
 * - `former`: the ledger is new. Cluster pins are recognized by their pin name in IPFS, or by the peer's former ledger.
 * - `named`: cluster pins are recognized only by name. The former ledger has been processed, or is out of date.
 * - `done`: the ledger has all of the cluster's pins. A scan only looks for orphans.
 */
export const ADOPTION_STAGES = ['former', 'named', 'done'] as const
export type AdoptionStage = (typeof ADOPTION_STAGES)[number]

/**
 * The state that a peer had before it was removed from the cluster or reset with `state cleanup`: its pinset, and its
 * ledger of the IPFS pins that it had created.
 */
export interface FormerState extends AsyncDisposable {
  /** The ID of the cluster that the peer belonged to; undefined if Go peers bootstrapped that cluster. */
  readonly clusterId: string | undefined
  /** The applied log index and the digest of the former pinset; undefined if that pinset cannot be read. */
  readonly point: PinsetPoint | undefined
  readonly ledger: PinLedger
  get(cid: CidText): Promise<Pin | undefined>
}

export interface AdoptionStore {
  /**
   * Returns the stage of the scan for IPFS pins that this peer created before it rejoined. Returns undefined if no scan
   * has started for the current ledger, because that ledger is new or was written by a release before 1.0.0 (format 3).
   */
  stage(): Promise<AdoptionStage | undefined>
  /**
   * Persists the progress of the scan. All earlier writes to the ledger of cluster-made pins are made durable first.
   */
  setStage(stage: AdoptionStage): Promise<void>
  /**
   * Opens the most recent `FormerState` in which the ledger lists at least one IPFS pin. Returns undefined if there is
   * no such state, or if `retireFormer` has marked it as outdated.
   */
  openFormer(): Promise<FormerState | undefined>
  /** Marks all old pinsets and ledgers that exist now as outdated, so that `openFormer` ignores them. */
  retireFormer(): Promise<void>
  /**
   * Writes the CIDs of orphans (cluster-made IPFS pins that are missing from the pinset) to a file for the operator,
   * replacing the previous file. Returns its path, or undefined if there are no orphans.
   */
  saveOrphans(cids: AsyncIterable<CidText>): Promise<string | undefined>
  /** Yields the CIDs that `saveOrphans` has last written. */
  savedOrphans?(): AsyncIterable<CidText>
}

/** The content that a peer keeps because its pins may have been lost from the pinset. */
export interface Orphans {
  /** Yields the known orphans that IPFS still has. */
  list(options: AbortOptions): AsyncIterable<CidText>
  /** Whether the last scan has found this orphan. It may miss one while the next scan runs. */
  has(cid: CidText): boolean
  /** Resolves once all orphans are known. */
  whenScanned(options: AbortOptions): Promise<void>
}
