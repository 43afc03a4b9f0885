/** Credentials, accounts, access tokens and pin requests. */

import type { QuotaChange, RequestQuery, TokenOptions } from '../../accounts.ts'
import {
  type AccessToken,
  type Account,
  NAME_MATCHES,
  type NewAccessToken,
  type NewS3Key,
  type PinRequest,
  type Quota,
  REQUEST_STATUSES,
  type RequestPage,
  SCOPES,
  type Scope,
  type Usage,
} from '../../accounts.ts'
import { PIN_MODES } from '../../pin.ts'
import type { AbortOptions, ChangeOptions } from '../../runtime.ts'
import { millisOf, parseTypedTime } from '../../time.ts'
import type { BodyZod } from '../body-schema.ts'
import { asEntries, asList } from '../json-values.ts'
import { method, nothing, one, operation, route, signature } from '../operation.ts'
import { CONFIRM, invalid, option, PIN_OPTIONS, time as timeParameter } from '../parameters.ts'
import { decodeMetadata } from '../pin-json.ts'
import * as s from '../schema.ts'
import { GROUP } from './history.ts'

const string = s.plainString
const time = { ...s.timeMs, describe: () => ({ type: 'string', format: 'date-time' }) }

/** Scopes that this release does not know are dropped. */
const scopes: s.Schema<readonly Scope[]> = {
  ...s.list(s.withDefault(s.oneOf(SCOPES), 'read')),
  decode: (json) => SCOPES.filter((scope) => asList(json).includes(scope)),
}

/** The fields of a quota, in a request or a response. */
const limits = <T>(limit: (description: string) => T) => ({
  pins: limit('number of pin requests; null for no limit'),
  bytes: limit('total size of the pin requests; null for no limit'),
  replication: limit('replication factor; null for no limit'),
  rate: limit('API requests per second on each peer; null for no limit'),
})
const limit = s.doc(s.count, { minimum: 0, maximum: Number.MAX_SAFE_INTEGER })
const quota = s.named<Quota>('Quota', () => ({
  ...s.object<Quota>(limits((description) => s.nullable(limit, description))),
  decode: (json) => Object.fromEntries(asEntries(json).filter(([, value]) => typeof value === 'number')),
}))

const usage = s.object<Usage>({
  pins: s.count,
  bytes: s.int64,
  queued: s.count,
  pinning: s.count,
  pinned: s.count,
  failed: s.count,
})

const account = s.named('Account', () =>
  s.object<Account>({
    name: string,
    createdAt: s.withDefault(time, 0),
    quota,
    usage: s.doc(usage, 'what counts towards the quota, and the number of pin requests in each status'),
    suspendedAt: s.nullable(time, 'set while the account is suspended'),
  }),
)
const accountList = s.named('AccountList', () => s.list(account))

const finalizedUpgrade = s.named('FinalizedUpgrade', () =>
  s.struct({
    hasSwitched: s.doc(s.boolean, 'false if the cluster already had the latest data format'),
    backup: s.doc(string, 'path of the pinset backup on the contacted peer; empty if none was made'),
  }),
)
export interface FinalizedUpgrade extends s.Infer<typeof finalizedUpgrade> {}

const accountRemoval = s.named('AccountRemoval', () =>
  s.struct({
    operation: s.doc(string, 'operation id, as used by undo'),
    requests: s.doc(s.count, 'number of removed pin requests'),
    tokens: s.doc(s.count, 'number of revoked tokens'),
  }),
)
export interface AccountRemoval extends s.Infer<typeof accountRemoval> {}

const tokenFields: s.Fields<AccessToken> = {
  id: string,
  account: string,
  label: string,
  scopes,
  createdAt: s.withDefault(time, 0),
  expiresAt: s.nullable(time),
  revokedAt: s.nullable(time),
  parent: s.nullable(s.nonEmpty(string), "the ID of the account's token that created this one"),
  maxBytes: s.nullable(s.int64, 'for an upload token, the total size of the files that it may upload'),
  mayPublish: s.optional(s.boolean, 'true for an upload token whose upload may be published'),
  accessKeyId: s.nullable(s.nonEmpty(string), 'set for an S3 key'),
  lastUsedAt: s.nullable(time, 'set in lists; a use through another peer can take about a minute to appear'),
}
const accessToken = s.named('AccessToken', () => s.object<AccessToken>(tokenFields))
const accessTokenList = s.named('AccessTokenList', () => s.list(accessToken))
const newAccessToken = s.named('NewAccessToken', () =>
  s.object<NewAccessToken>({ ...tokenFields, token: s.doc(string, 'the bearer token; it cannot be shown again') }),
)

const newS3Key = s.named('NewS3Key', () =>
  s.object<NewS3Key>({
    ...tokenFields,
    accessKeyId: string,
    secretAccessKey: s.doc(string, 'only this response shows it'),
  }),
)

/** A JSON Web Token that replaces the username and password. */
const token = s.named('Token', () => s.wrapped('token', s.string))

const requestError = s.convert(
  string,
  (error: string | undefined) => error ?? '',
  (text) => text || undefined,
)

const isFinal = s.convert(
  s.boolean,
  (value: boolean | undefined) => value === true,
  (value) => value || undefined,
)

const pinRequest = s.named('PinRequest', () =>
  s.object<PinRequest>({
    id: string,
    account: string,
    cid: s.cid,
    name: string,
    metadata: { ...s.dictionary(string), encode: (metadata) => JSON.stringify(metadata), decode: decodeMetadata },
    origins: s.strings(s.doc(string, 'multiaddress')),
    mode: s.withDefault(s.oneOf(PIN_MODES), 'recursive'),
    replicationFactorMin: s.count,
    replicationFactorMax: s.count,
    createdAt: s.doc(s.withDefault(time, 0), 'unique within the account'),
    expiresAt: s.nullable(time),
    status: s.withDefault(s.oneOf(REQUEST_STATUSES), 'queued'),
    error: s.doc(requestError, 'why the request has failed; otherwise empty'),
    isFinal: s.doc(isFinal, 'the request has failed for good; after any other failure, the cluster keeps retrying'),
    size: s.nullable(s.int64, 'the bytes that count towards the quota, once they are known'),
    keep: s.nullable(s.count, 'for a version of a named pin, the number of versions to keep'),
  }),
)

const requestPage = s.named('RequestPage', () =>
  s.object<RequestPage>({
    requests: s.doc(s.list(pinRequest), 'ordered by account, and newest first within an account'),
    next: s.nullable(s.nonEmpty(string), 'the `cursor` of the next page, if there is one'),
    count: { ...s.optional(s.count, 'number of matches after the cursor; only with `count=true`'), isOptional: false },
  }),
)

const whoAmI = s.named('WhoAmI', () =>
  s.struct({
    user: s.doc(string, 'the name in logs and the history; empty if authentication is off'),
    isAdministrator: s.boolean,
    areAccountsEnabled: s.keyed('accounts_enabled', s.boolean),
    scopes,
    account: s.nullable(account, 'the account in which the request acts'),
    token: s.nullable(accessToken, 'the access token of the request or its session'),
  }),
)
/** Who the credentials of a request belong to, and what they may do. */
export interface WhoAmI extends s.Infer<typeof whoAmI> {}

const someLimits = (z: BodyZod) => z.strictObject(limits((text) => z.int().min(0).nullable().describe(text))).partial()
const newAccount = (z: BodyZod) => z.strictObject({ name: z.string(), quota: someLimits(z).optional() })
const quotaChange = (z: BodyZod) =>
  z.strictObject({ quota: someLimits(z).describe('limits that are not listed stay as they are') })
const commonTokenOptions = (z: BodyZod, expiry: string) => ({
  account: z.string().optional().describe("by default, the account of the caller's token"),
  label: z.string().optional(),
  expires_at: z.string().meta({ format: 'date-time' }).nullable().optional().describe(expiry),
})
const tokenOptions = (z: BodyZod) =>
  z.strictObject({
    ...commonTokenOptions(z, "by default never; for an account's token, in 30 days, and at most in 366 days"),
    scopes: z.array(z.enum(SCOPES)).min(1),
  })
const uploadTokenOptions = (z: BodyZod) =>
  z.strictObject({
    ...commonTokenOptions(z, 'by default in 15 minutes, and at most in 24 hours'),
    max_bytes: z.int().min(1).describe('the total size of the files'),
    publish: z.boolean().optional().describe('allow the upload to be published; needs the scope `read`'),
  })

const REMOVE_REQUESTS = option.boolean('force', 'isForced', "also remove the account's pin requests")
const TOKENS_ACCOUNT = option.string('account', 'account', 'only tokens of this account')
const NAMED_CID = option.string('cid', 'cid', 'the CID of the new version')
const NAMED_PATH = option.string('path', 'path', 'an IPFS path to resolve, in place of `cid`')
const FOLLOW = option.string(
  'follow',
  'follow',
  'an `/ipns/` path, in place of `cid`, whose later changes become versions too; only for administrators',
)
const KEEP = option.integer(
  'keep',
  'keep',
  'an older version is unpinned once this many newer ones are pinned; the default is that of the previous version, or 1',
  { min: 1 },
)

const timeOption = <Name extends string>(name: Name, text: string) =>
  option.custom(
    { ...timeParameter(name, text), option: name },
    {
      expected: 'a time such as 2030-12-31T23:59:59Z, 2030-12-31 23:59 or 2030-12-31',
      parse: (value) => {
        const nanos = parseTypedTime(value, 'utc')
        return nanos === undefined ? undefined : millisOf(nanos === 'zero' ? 0n : nanos)
      },
      format: (ms) => new Date(ms).toISOString(),
    },
  )

const STATUSES = `one of ${REQUEST_STATUSES.join(', ')}`
const statusOf = (text: string) => REQUEST_STATUSES.find((each) => each === text) ?? invalid('status', text, STATUSES)

/** Filter and pagination parameters for pin requests. Metadata has the form `meta-KEY=value`. */
const REQUEST_QUERY = [
  option.list('cid', 'cids', 'only requests for these CIDs'),
  option.string('name', 'name', 'only requests with this name'),
  option.custom(
    option.string('match', 'match', 'how `name` is compared: exact (default), iexact, partial or ipartial'),
    {
      expected: `one of ${NAME_MATCHES.join(', ')}`,
      parse: (text) => NAME_MATCHES.find((each) => each === text),
    },
  ),
  option.string('search', 'search', 'only requests with this text, as for `GET /allocations`'),
  option.custom(option.list('status', 'statuses', 'statuses to list: queued, pinning, pinned, failed'), {
    expected: STATUSES,
    parse: (text): readonly PinRequest['status'][] => text.split(',').map(statusOf),
  }),
  timeOption('before', 'only requests created before this time'),
  timeOption('after', 'only requests created after this time'),
  option.string('cursor', 'cursor', 'the `next` of the previous page'),
  option.integer('limit', 'limit', 'maximum number of requests, up to 1000; the default is 100', { max: 1_000 }),
  option.boolean('count', 'withCount', 'also count the matches after the cursor'),
] as const

const MANAGEMENT = { managesAccounts: true } as const

export const ACCOUNT_OPERATIONS = {
  token: route(
    'POST /token',
    'admin',
    'Create a bearer token to use instead of username and password. A session cookie or an access token cannot create one.',
    one(token),
  ),
  login: route(
    'POST /login',
    'any',
    'Set a session cookie that replaces the password or access token on this peer, for 12 hours or until it restarts.',
    nothing,
  ),
  logout: route('POST /logout', 'any', 'End the session, close its streams and clear the cookie.', nothing),
  whoAmI: route(
    'GET /account',
    'any',
    'Describe the credentials of the request, with the quota and usage of their account.',
    one(whoAmI),
  ),
  accounts: operation('GET /accounts', 'admin', 'List all accounts.', one(accountList), {
    isStrict: true,
    ...MANAGEMENT,
    handler: 'accounts.list',
  }),
  account: operation('GET /accounts/:account', 'admin', 'Get the quota and usage of an account.', one(account), {
    ...MANAGEMENT,
    handler: 'accounts.get',
  }),
  /** The first account needs credentials, because the operator would otherwise be locked out. Throws ACCOUNT_EXISTS. */
  createAccount: operation(
    'POST /accounts',
    'admin',
    'Create an account. The first one ends anonymous access to all APIs of the cluster.',
    one(account),
    {
      body: 'NewAccount',
      bodySchema: newAccount,
      ...MANAGEMENT,
      handler: 'accounts.create',
      signature: signature<(name: string, quota?: Quota, options?: ChangeOptions) => Promise<Account>>(),
    },
  ),
  /** Null removes a limit. Limits that are not listed stay as they are. */
  setQuota: operation('POST /accounts/:account', 'admin', 'Change the quota of an account.', one(account), {
    body: 'QuotaChange',
    bodySchema: quotaChange,
    ...MANAGEMENT,
    handler: 'accounts.setQuota',
    signature: signature<(name: string, change: QuotaChange, options?: ChangeOptions) => Promise<Account>>(),
  }),
  /**
   * Throws ACCOUNT_NOT_EMPTY if it has requests, unless `isForced` removes them too. `undo` of the returned operation
   * restores the account and its requests, but not its tokens.
   */
  removeAccount: operation(
    'DELETE /accounts/:account',
    'admin',
    'Remove an account and revoke its tokens.',
    one(accountRemoval),
    { query: [REMOVE_REQUESTS], ...MANAGEMENT, handler: 'accounts.remove' },
  ),
  suspendAccount: operation(
    'POST /accounts/:account/suspend',
    'admin',
    'Refuse the tokens of an account, close its streams and stop serving its sites. Its pins are kept.',
    one(account),
    {
      ...MANAGEMENT,
      handler: 'accounts.setSuspended',
      signature: signature<(name: string, isSuspended: boolean, options?: ChangeOptions) => Promise<Account>>(),
    },
  ),
  resumeAccount: route('POST /accounts/:account/resume', 'admin', 'End the suspension of an account.', one(account), {
    ...MANAGEMENT,
  }),
  /** Idempotent. Throws ACCOUNTS_UNSUPPORTED unless all members are up and support the format. */
  finalizeUpgrade: operation(
    'POST /upgrade/finalize',
    'admin',
    'Save and verify a pinset backup, then switch the cluster to the latest data format. This cannot be undone.',
    one(finalizedUpgrade),
    { ...MANAGEMENT, handler: 'accounts.finalizeUpgrade', isCancellable: true },
  ),
  tokens: route(
    'GET /tokens',
    'any',
    'List the access tokens that the caller may revoke, including expired and revoked ones.',
    one(accessTokenList),
    { query: [TOKENS_ACCOUNT], isStrict: true, ...MANAGEMENT },
  ),
  createToken: route(
    'POST /tokens',
    'any',
    "Create an access token. Only this response shows it. An account's token cannot grant more scopes or time than it has.",
    one(newAccessToken),
    { body: 'TokenOptions', bodySchema: tokenOptions, ...MANAGEMENT },
  ),
  createUploadToken: route(
    'POST /tokens/upload',
    'add',
    'Create a token that allows one `POST /upload` of a limited size, and nothing else.',
    one(newAccessToken),
    { bodySchema: uploadTokenOptions, ...MANAGEMENT },
  ),
  createS3Key: route(
    'POST /tokens/s3',
    'any',
    'Create a key for the S3 API, under the rules for access tokens. Only this response shows its secret.',
    one(newS3Key),
    { body: 'TokenOptions', bodySchema: tokenOptions, ...MANAGEMENT },
  ),
  revokeToken: route(
    'DELETE /tokens/:id',
    'any',
    'Revoke an access token and those made from it, and close their sessions and streams. Every token can revoke itself.',
    one(accessToken),
    { ...MANAGEMENT },
  ),
  requests: route(
    'GET /requests',
    'read',
    'Search the pin requests of the account or, for an administrator, of all accounts.',
    one(requestPage),
    { query: REQUEST_QUERY, isStrict: true, hasMetadataFilter: true },
  ),
  request: route('GET /requests/:id', 'read', 'Get a pin request.', one(pinRequest)),
  removeRequest: route('DELETE /requests/:id', 'unpin', 'Remove a pin request.', one(pinRequest), { query: [GROUP] }),
  setNamedPin: route(
    'POST /names/:name',
    'pin and unpin',
    'Make a CID the current version of a named pin. Older versions are unpinned once newer ones are pinned.',
    one(pinRequest),
    { query: [NAMED_CID, NAMED_PATH, FOLLOW, KEEP, CONFIRM, ...PIN_OPTIONS], hasOptionsInBody: true },
  ),
  // The routes for tokens and requests act with the rights of their caller. These methods have those of an administrator.
  /** The tokens of one account or of all, including expired and revoked ones. */
  'accounts.tokens': method(
    'admin',
    'promise',
    signature<(account?: string, options?: AbortOptions) => Promise<readonly AccessToken[]>>(),
  ),
  'accounts.createToken': method(
    'admin',
    'promise',
    signature<(token: TokenOptions, options?: ChangeOptions) => Promise<NewAccessToken>>(),
  ),
  /** Idempotent. Throws TOKEN_NOT_FOUND. */
  'accounts.revokeToken': method(
    'admin',
    'promise',
    signature<(id: string, options?: ChangeOptions) => Promise<AccessToken>>(),
  ),
  /** Searches the requests of all accounts. */
  'accounts.requests': method(
    'admin',
    'promise',
    signature<(query: RequestQuery, options?: AbortOptions) => Promise<RequestPage>>(),
  ),
} as const
