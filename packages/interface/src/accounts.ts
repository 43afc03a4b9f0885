import type { CidText, MultiaddrText, PinMode, PinOptions } from './pin.ts'
import { pinMarks } from './pin-kinds.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/** What a token may do. `admin` makes it an administrator of the cluster, and includes all other scopes. */
export const SCOPES = ['read', 'pin', 'unpin', 'add', 'admin'] as const
export type Scope = (typeof SCOPES)[number]

/** The built-in account that owns the named pins of administrators. It has no quota and no tokens. */
export const ADMIN_ACCOUNT = 'admin'

export const QUOTA_NAMES = ['pins', 'bytes', 'replication', 'rate'] as const
export type QuotaName = (typeof QUOTA_NAMES)[number]

/**
 * An account's limits: the number of pin requests, their total size, the replication factor, and API requests per second
 * on each peer. A missing limit means unlimited.
 */
export type Quota = { readonly [Name in QuotaName]?: number | undefined }
/** Null removes a limit. Limits that are not listed stay as they are. */
export type QuotaChange = { readonly [Name in QuotaName]?: number | null | undefined }

/** The statuses of the IPFS Pinning Service API. */
export const REQUEST_STATUSES = ['queued', 'pinning', 'pinned', 'failed'] as const
export type RequestStatus = (typeof REQUEST_STATUSES)[number]

/** What counts towards the quota, and the number of listed requests in each status. */
export type Usage = { readonly [Name in 'pins' | 'bytes' | RequestStatus]: number }

/** In this file, all times are unix milliseconds. */
export interface Account {
  readonly name: string
  readonly createdAt: number
  readonly quota: Quota
  readonly usage: Usage
  /** Set while the account is suspended. */
  readonly suspendedAt?: number | undefined
}

export interface AccessToken {
  readonly id: string
  readonly account: string
  readonly label: string
  readonly scopes: readonly Scope[]
  readonly createdAt: number
  readonly expiresAt?: number | undefined
  readonly revokedAt?: number | undefined
  /** The ID of the account's token that created this one. Revoking that token revokes this one too. */
  readonly parent?: string | undefined
  /** Set for an upload token, which has no scopes, and allows one upload of files with this total size. */
  readonly maxBytes?: number | undefined
  /** Set for an upload token whose upload may be published. */
  readonly mayPublish?: boolean | undefined
  /** Set for an S3 key, which signs requests to the S3 API, and is no bearer token. */
  readonly accessKeyId?: string | undefined
  /** Set in lists. A use through another peer can take about a minute to appear. */
  readonly lastUsedAt?: number | undefined
}

export interface NewAccessToken extends AccessToken {
  /** The bearer token. Only its hash is stored, so it cannot be shown again. */
  readonly token: string
}

export interface NewS3Key extends AccessToken {
  readonly accessKeyId: string
  /** Only the creation of the key returns it. */
  readonly secretAccessKey: string
}

export type TokenOptions = Pick<AccessToken, 'account' | 'scopes' | 'expiresAt'> & {
  readonly label?: string | undefined
}

export type UploadTokenOptions = Omit<TokenOptions, 'scopes'> & {
  readonly maxBytes: number
  /** Allows the upload to be published. The creator then also needs the scope `read`. */
  readonly publish?: boolean | undefined
}

/** The tokens that an administrator, or the holder of one token, may manage. Any other is TOKEN_NOT_FOUND. */
export interface TokenApi {
  /** Includes expired and revoked tokens. */
  list(account?: string, options?: AbortOptions): Promise<readonly AccessToken[]>
  create(token: TokenOptions | UploadTokenOptions, options?: ChangeOptions): Promise<NewAccessToken>
  /** A key administers nothing, so `admin` stands for the other scopes. Throws ACCOUNTS_UNSUPPORTED. */
  createS3Key(key: TokenOptions, options?: ChangeOptions): Promise<NewS3Key>
  /** `id` may also be an access key ID. */
  revoke(id: string, options?: ChangeOptions): Promise<AccessToken>
}

/** Tells access tokens from the JSON Web Tokens of `basic_auth_credentials` users, and lets secret scanners find them. */
export const TOKEN_PREFIX = 'ipfsc_'

/** An account's request to keep a CID pinned. */
export interface PinRequest {
  readonly id: string
  readonly account: string
  readonly cid: CidText
  readonly name: string
  readonly metadata: Readonly<Record<string, string>>
  readonly origins: readonly MultiaddrText[]
  readonly mode: PinMode
  readonly replicationFactorMin: number
  readonly replicationFactorMax: number
  /** Unique within the account. */
  readonly createdAt: number
  readonly expiresAt?: number | undefined
  readonly status: RequestStatus
  /** Why the request has failed. */
  readonly error?: string | undefined
  /** True if the request has failed for good. After any other failure, the cluster keeps retrying. */
  readonly isFinal?: boolean | undefined
  /** The bytes that count towards the quota, once they are known. */
  readonly size?: number | undefined
  /** Set for a version of a named pin: the number of replicated versions to keep. */
  readonly keep?: number | undefined
}

export const NAME_MATCHES = ['exact', 'iexact', 'partial', 'ipartial'] as const
export type NameMatch = (typeof NAME_MATCHES)[number]

/** A request must match all given criteria. */
export interface RequestQuery {
  readonly cids?: readonly CidText[] | undefined
  readonly name?: string | undefined
  /** Default: `exact`. A partial match has no index, and reads the requests that the other criteria select. */
  readonly match?: NameMatch | undefined
  /** Matches as a search of pins does. Like a partial match, it has no index. */
  readonly search?: string | undefined
  readonly statuses?: readonly RequestStatus[] | undefined
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** Both bounds of `createdAt` are exclusive. */
  readonly before?: number | undefined
  readonly after?: number | undefined
  /** The `next` of the previous page. */
  readonly cursor?: string | undefined
  /** From 0 to 1,000. Default: 100. */
  readonly limit?: number | undefined
  /** Also counts the matches after the cursor. */
  readonly withCount?: boolean | undefined
}

/** Requests ordered by account, and newest first within an account. */
export interface RequestPage {
  readonly requests: readonly PinRequest[]
  /** The cursor of the next page, if there is one. It stays valid whatever is added or removed. */
  readonly next?: string | undefined
  readonly count?: number | undefined
}

/** The content to pin. A replication factor of 0 means the cluster default, lowered to the quota. */
export type WantedPin = Partial<PinOptions> & { readonly cid: CidText }

/** One account's pin requests. The request of another account is REQUEST_NOT_FOUND. Writes may throw QUOTA_EXCEEDED. */
export interface RequestApi {
  account(options?: AbortOptions): Promise<Account>
  list(query: RequestQuery, options?: AbortOptions): Promise<RequestPage>
  get(id: string, options?: AbortOptions): Promise<PinRequest>
  /** Always creates a request, even if the account has one for the CID. */
  create(wanted: WantedPin, options?: ChangeOptions): Promise<PinRequest>
  /** Creates a request in place of `id`. The old one is no longer listed, but is held until the new one is pinned. */
  replace(id: string, wanted: WantedPin, options?: ChangeOptions): Promise<PinRequest>
  /**
   * Makes a CID the current version of the named pin `wanted.name`. An older version is released once `keep` newer ones
   * are pinned. `keep` defaults to that of the previous version, or 1. `path` is the path that has resolved to the CID.
   * The cluster ignores it. Without `isConfirmed`, throws KEEP_UNCONFIRMED if a lower `keep` would release more versions.
   */
  set(
    wanted: WantedPin,
    options?: {
      readonly keep?: number | undefined
      readonly isConfirmed?: boolean | undefined
      readonly path?: string | undefined
    } & ChangeOptions,
  ): Promise<PinRequest>
  /**
   * Like `set`, with the CID that an `/ipns/` path points to. Each later change of the path becomes a version too, until
   * the name is set, or its newest version is removed. Throws BAD_REQUEST for any account but the administrators'.
   */
  follow(
    path: string,
    wanted: Omit<WantedPin, 'cid'>,
    options?: { readonly keep?: number | undefined; readonly isConfirmed?: boolean | undefined } & ChangeOptions,
  ): Promise<PinRequest>
  remove(id: string, options?: ChangeOptions): Promise<PinRequest>
  /** The addresses of up to `max` IPFS nodes, by node: all, or those that a new request is most likely to be allocated to. */
  delegates(max: number): readonly (readonly MultiaddrText[])[]
}

/** What the HTTP APIs need to decide who makes a request. */
export interface Authenticator {
  /** Whether an account has ever been created. */
  readonly isEnabled: boolean
  /** Whether this peer must refuse anonymous requests. It does so before it gets the first account, and for good. */
  readonly requiresCredentials: boolean
  /** Until this peer has caught up after its start, the cluster may have accounts that it does not know of. */
  readonly isCaughtUp: boolean
  /** Calls `listener` when `requiresCredentials`, an account or a token may have changed. Returns a function that removes it. */
  onChange(listener: () => void): () => void
  /**
   * Verifies a bearer token against this peer's state. Throws TOKEN_INVALID, ACCOUNT_SUSPENDED, or TOKENS_SUSPENDED if
   * this peer could have missed a revocation.
   * `unknown` as the reason may also mean that the token was created a moment ago on another peer.
   */
  authenticate(token: string): AccessToken
  /** Finds an S3 key, and throws like `authenticate`. The caller has proved nothing until it verifies the signature. */
  authenticateKey(accessKeyId: string): { readonly token: AccessToken; readonly secret: string }
  /** Resolves when this peer has every write that was acknowledged before the call. */
  catchUp(options?: AbortOptions): Promise<void>
  /** Counts one API request towards the account's rate. One that is slightly over it waits for its turn. Throws RATE_LIMITED. */
  admit(account: string, options?: AbortOptions): Promise<void>
  /** Token management with the rights of `holder`, which comes from `authenticate`, or else of an administrator. */
  tokensFor(holder: AccessToken | undefined): TokenApi
  /** Notes that a request was made with a token, for its `lastUsedAt`. */
  recordUse(id: string): void
}

type Factors = Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'>

/** The factors that a version takes from the one before it. None if it has its own, or the quota was lowered since. */
export function inheritedFactors(
  given: Partial<Factors>,
  previous: Factors | undefined,
  { replication }: Quota = {},
): Factors | undefined {
  if (previous === undefined || given.replicationFactorMin || given.replicationFactorMax) return undefined
  const { replicationFactorMin, replicationFactorMax } = previous
  const isAllowed = replication === undefined || (replicationFactorMax > 0 && replicationFactorMax <= replication)
  return isAllowed ? { replicationFactorMin, replicationFactorMax } : undefined
}

/** The `/ipns/` path that a named pin follows, given its newest version. */
export const followedPath = (version: Pick<PinRequest, 'account' | 'metadata'> | undefined): string | undefined =>
  version?.account === ADMIN_ACCOUNT && pinMarks(version).isFollowing ? pinMarks(version).resolvedFrom : undefined

/** What a name stands for. */
export interface NameTarget extends Pick<PinRequest, 'name' | 'cid'> {
  /** When the content got the name, in Unix milliseconds. 0 if that is not known. */
  readonly addedAt: number
  /** Whether the name is that of a named pin. A newer pin with the name takes precedence over its versions. */
  readonly hasVersions: boolean
}
