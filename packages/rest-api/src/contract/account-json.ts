import {
  type AccessToken,
  type Account,
  type AccountRemoval,
  type NewAccessToken,
  type PinRequest,
  QUOTA_NAMES,
  REQUEST_STATUSES,
  type RequestPage,
  SCOPES,
  type Scope,
  type Usage,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import {
  asBoolean,
  asEntries,
  asList,
  asNumber,
  asObject,
  asOptionalString,
  asString,
  asStrings,
  type JsonObject,
} from './json-values.ts'

/** Selects the account in which an administrator acts. */
export const ACCOUNT_HEADER = 'x-cluster-account'

/** Who the credentials of a request belong to, and what they may do. */
export interface WhoAmI {
  /** The name that logs and the history record. Empty if the API requires no credentials. */
  readonly user: string
  readonly isAdministrator: boolean
  readonly areAccountsEnabled: boolean
  readonly scopes: readonly Scope[]
  /** The account in which the request acts. An administrator has none, unless the request selects one. */
  readonly account?: Account | undefined
  /** The access token of the request, or the one that started its session. */
  readonly token?: AccessToken | undefined
}

const timeText = (ms: number | undefined): string | null => (ms === undefined ? null : new Date(ms).toISOString())
const asMillis = (json: unknown): number | undefined => (typeof json === 'string' ? Date.parse(json) : undefined)
const asOptionalNumber = (json: unknown): number | undefined => (typeof json === 'number' ? json : undefined)
const asScopes = (json: unknown): readonly Scope[] => SCOPES.filter((scope) => asList(json).includes(scope))

interface ObjectCodec<T> extends Codec<T> {
  fields(value: T): JsonObject
}

const objectCodec = <T>(
  name: string,
  fields: (value: T) => JsonObject,
  read: (o: JsonObject) => T,
): ObjectCodec<T> => ({
  name,
  fields,
  encode: (value) => JSON.stringify(fields(value)),
  decode: (json) => read(asObject(json)),
})

const listCodec = <T>(name: string, item: ObjectCodec<T>): Codec<readonly T[]> => ({
  name,
  encode: (values) => JSON.stringify(values.map(item.fields)),
  decode: (json) => asList(json).map(item.decode),
})

const usageOf = (o: { readonly [Name in keyof Usage]?: unknown }): Usage => ({
  pins: asNumber(o.pins),
  bytes: asNumber(o.bytes),
  queued: asNumber(o.queued),
  pinning: asNumber(o.pinning),
  pinned: asNumber(o.pinned),
  failed: asNumber(o.failed),
})

export const account = objectCodec<Account>(
  'Account',
  ({ name, createdAt, quota, usage }) => ({
    name,
    created_at: timeText(createdAt),
    quota: Object.fromEntries(QUOTA_NAMES.map((limit) => [limit, quota[limit] ?? null])),
    usage: usageOf(usage),
  }),
  (o) => ({
    name: asString(o.name),
    createdAt: asMillis(o.created_at) ?? 0,
    quota: Object.fromEntries(asEntries(o.quota).filter(([, limit]) => typeof limit === 'number')),
    usage: usageOf(asObject(o.usage)),
  }),
)
export const accountList = listCodec('AccountList', account)

export const accountRemoval = objectCodec<AccountRemoval>(
  'AccountRemoval',
  ({ operation, requests, tokens }) => ({ operation, requests, tokens }),
  (o) => ({ operation: asString(o.operation), requests: asNumber(o.requests), tokens: asNumber(o.tokens) }),
)

export const accessToken = objectCodec<AccessToken>(
  'AccessToken',
  (token) => ({
    id: token.id,
    account: token.account,
    label: token.label,
    scopes: token.scopes,
    created_at: timeText(token.createdAt),
    expires_at: timeText(token.expiresAt),
    revoked_at: timeText(token.revokedAt),
  }),
  (o) => ({
    id: asString(o.id),
    account: asString(o.account),
    label: asString(o.label),
    scopes: asScopes(o.scopes),
    createdAt: asMillis(o.created_at) ?? 0,
    expiresAt: asMillis(o.expires_at),
    revokedAt: asMillis(o.revoked_at),
  }),
)
export const accessTokenList = listCodec('AccessTokenList', accessToken)

export const newAccessToken = objectCodec<NewAccessToken>(
  'NewAccessToken',
  (value) => ({ ...accessToken.fields(value), token: value.token }),
  (o) => ({ ...accessToken.decode(o), token: asString(o.token) }),
)

export const pinRequest = objectCodec<PinRequest>(
  'PinRequest',
  (request) => ({
    id: request.id,
    account: request.account,
    cid: request.cid,
    name: request.name,
    metadata: request.metadata,
    origins: request.origins,
    mode: request.mode,
    replication_factor_min: request.replicationFactorMin,
    replication_factor_max: request.replicationFactorMax,
    created_at: timeText(request.createdAt),
    expires_at: timeText(request.expiresAt),
    status: request.status,
    error: request.error ?? '',
    size: request.size ?? null,
    keep: request.keep ?? null,
  }),
  (o) => ({
    id: asString(o.id),
    account: asString(o.account),
    cid: asString(o.cid),
    name: asString(o.name),
    metadata: Object.fromEntries(asEntries(o.metadata).map(([key, value]) => [key, asString(value)])),
    origins: asStrings(o.origins),
    mode: o.mode === 'direct' ? 'direct' : 'recursive',
    replicationFactorMin: asNumber(o.replication_factor_min),
    replicationFactorMax: asNumber(o.replication_factor_max),
    createdAt: asMillis(o.created_at) ?? 0,
    expiresAt: asMillis(o.expires_at),
    status: REQUEST_STATUSES.find((status) => status === o.status) ?? 'queued',
    error: asOptionalString(o.error),
    size: asOptionalNumber(o.size),
    keep: asOptionalNumber(o.keep),
  }),
)

export const requestPage = objectCodec<RequestPage>(
  'RequestPage',
  ({ requests, next, count }) => ({ requests: requests.map(pinRequest.fields), next: next ?? null, count }),
  (o) => ({
    requests: asList(o.requests).map(pinRequest.decode),
    next: asOptionalString(o.next),
    count: asOptionalNumber(o.count),
  }),
)

export const whoAmI = objectCodec<WhoAmI>(
  'WhoAmI',
  (who) => ({
    user: who.user,
    administrator: who.isAdministrator,
    accounts_enabled: who.areAccountsEnabled,
    scopes: who.scopes,
    account: who.account === undefined ? null : account.fields(who.account),
    token: who.token === undefined ? null : accessToken.fields(who.token),
  }),
  (o) => ({
    user: asString(o.user),
    isAdministrator: asBoolean(o.administrator),
    areAccountsEnabled: asBoolean(o.accounts_enabled),
    scopes: asScopes(o.scopes),
    account: o.account ? account.decode(o.account) : undefined,
    token: o.token ? accessToken.decode(o.token) : undefined,
  }),
)
