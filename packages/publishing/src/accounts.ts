import { queryRequests, type StoredAccount, type StoredRequest, type Tables } from '@cluster/accounts'
import type { AbortOptions, CidText, Rows } from '@cluster/interface'

/** The largest page of requests. */
const REQUESTS_MAX = 1_000

/** This peer's copy of the accounts. Publishing only reads it. */
export interface Accounts {
  readonly rows: Rows
  readonly tables: Tables
  /** Also finds the administrators, who have no row. */
  find(name: string): StoredAccount | undefined
  /** Throws if the consensus provider has no accounts, or if this peer may not write. */
  writableLog(): unknown
  /** Throws if a member does not support accounts. */
  assertSupported(options: AbortOptions): Promise<void>
}

/** A closed or suspended account publishes nothing. */
export const isActive = (account: StoredAccount | undefined): boolean =>
  account !== undefined && !account.isClosed && account.suspendedAt === undefined

export const requestsFor = async (
  rows: Rows,
  accounts: readonly string[],
  cids: readonly CidText[],
  options?: AbortOptions,
): Promise<readonly StoredRequest[]> =>
  (await queryRequests(rows, accounts, { cids, limit: REQUESTS_MAX }, options)).requests
