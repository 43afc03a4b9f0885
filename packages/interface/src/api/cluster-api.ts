/** The interfaces that derive from the table of operations. */

import type { AccessToken, Authenticator, RequestApi, Scope } from '../accounts.ts'
import type { BucketApi } from '../buckets.ts'
import type { GatewayInfo, GatewaySource } from '../gateway.ts'
import type { PeerId } from '../pin.ts'
import type { AbortOptions, Clock } from '../runtime.ts'
import type { HandlerOf } from './method-types.ts'
import type { Infer } from './schema.ts'
import type { Declarations } from './table.ts'

type Group = 'accounts' | 'sites' | 'takedowns'
export type HandlerName = Exclude<keyof Declarations, `${Group}.${string}`>

/** The methods whose names begin with `Prefix` and have no further dot, for callers with the access `Who`. */
type Methods<Prefix extends string, Who = unknown> = {
  -readonly [Key in keyof Declarations as Declarations[Key] extends { access: Who }
    ? Key extends `${Prefix}${infer Name}`
      ? Exclude<Name, `${string}.${string}`>
      : never
    : never]: HandlerOf<Declarations[Key]>
}

/** Publishes named pins under host names. An account sees only its own sites. Writes may throw ACCOUNTS_UNSUPPORTED. */
export interface SiteApi extends Methods<'sites.'> {}

/** Blocks content on the gateways of all peers. */
export interface TakedownApi extends Methods<'takedowns.'> {}

/**
 * Accounts and their tokens (docs/operations/accounts.md). The methods do not check who is calling: that is the job of
 * the HTTP APIs. The first write throws ACCOUNTS_UNSUPPORTED unless every member supports accounts, and
 * RELEASE_UNKNOWN if that is not known of one that is down.
 */
export interface AccountsApi extends Methods<'accounts.'>, Authenticator {}

/** A method for each operation. */
export interface Operations extends Methods<''> {
  readonly accounts: Methods<'accounts.'>
  readonly sites: SiteApi
  readonly takedowns: TakedownApi
}

/** What a cluster peer offers through its APIs. This is the only port that `rest-api` depends on. */
export interface ClusterApi extends Operations {
  readonly accounts: AccountsApi
  readonly gatewaySource: GatewaySource
  /** The time by which links, tokens and all other access end. Setting the system clock back does not turn it back. */
  readonly accessClock: Pick<Clock, 'now'>
  /** Without a leader: whether the other peers ignore the writes of this one. */
  readonly isDistrusted: boolean
  gateway(): GatewayInfo
  /** The cluster as an account sees it with a token of these scopes. The same arguments return the same object. */
  viewOf(account: string, scopes: readonly Scope[]): AccountView
  /** The view for an upload token. It has no scopes, but its `add` works once, within the token's size limit. */
  uploadViewOf(token: AccessToken): AccountView
}

/**
 * The cluster as one account sees it: a single peer that holds only that account's pins, events and history. A method
 * throws SCOPE_MISSING without the access that its operation declares, and always if that is `admin`.
 */
export interface AccountView extends Operations {
  readonly requests: RequestApi
  readonly buckets: BucketApi
}

/** An open route ignores credentials, so it is never served by a view. */
type ForAccounts = Exclude<Declarations[keyof Declarations]['access'], 'admin' | 'open'>

/** The handlers that an account's view needs. */
export interface AccountHandlers extends Methods<'', ForAccounts> {
  readonly sites: Methods<'sites.', ForAccounts>
}

type PeerCalls = {
  [Name in keyof Declarations as Declarations[Name] extends { peerCall: object }
    ? Name
    : never]: Declarations[Name] extends { peerCall: infer Call } ? Call : never
}
type PeerInput<Call> = Call extends { input: infer Schema } ? [input: Infer<Schema>] : []
type PeerOutput<Call> = Promise<Call extends { output: infer Schema } ? Infer<Schema> : never>

/** For each operation with a `peerCall`, the function that calls another peer. */
export type PeerCallers = {
  readonly [Name in keyof PeerCalls]: (
    peer: PeerId,
    ...rest: [...PeerInput<PeerCalls[Name]>, options?: AbortOptions]
  ) => PeerOutput<PeerCalls[Name]>
}

export type PeerAnswers = {
  readonly [Name in keyof PeerCalls]: (
    ...rest: [...PeerInput<PeerCalls[Name]>, options: { readonly from: PeerId } & AbortOptions]
  ) => PeerOutput<PeerCalls[Name]>
}

/** The handlers with which a peer answers those calls. */
export type PeerHandlers = { readonly [Name in keyof PeerAnswers as `${Name}Here`]: PeerAnswers[Name] }
