import type {
  AccessToken,
  Account,
  AccountRemoval,
  NewAccessToken,
  PinOptions,
  PinRequest,
  Quota,
  QuotaChange,
  RequestPage,
  RequestQuery,
  TokenOptions,
} from '@cluster/interface'
import { TOKEN_PREFIX } from '@cluster/interface'
import type { WhoAmI } from '../contract/account-json.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { type Entry, pinOptionEntries, queryText } from './to-query.ts'

/**
 * Accounts, access tokens, pin requests and named pins. Times are Unix milliseconds. Go peers and earlier releases
 * respond with 404.
 */
export interface AccountCalls {
  /** Describes the client's credentials, with the quota and usage of its account. */
  whoAmI(options?: CallOptions): Promise<WhoAmI>

  accounts(options?: CallOptions): Promise<readonly Account[]>
  account(name: string, options?: CallOptions): Promise<Account>
  /** The first account ends anonymous access to all APIs of the cluster, so it needs credentials. */
  createAccount(name: string, quota?: Quota, options?: CallOptions): Promise<Account>
  /** Null removes a limit. Limits that are not listed stay as they are. */
  setQuota(name: string, change: QuotaChange, options?: CallOptions): Promise<Account>
  /** Revokes the account's tokens and removes it. Fails if it has pin requests, unless `isForced` removes them too. */
  removeAccount(name: string, options?: { readonly isForced?: boolean } & CallOptions): Promise<AccountRemoval>

  /** The tokens of one account or of all, including expired and revoked ones. */
  tokens(options?: { readonly account?: string | undefined } & CallOptions): Promise<readonly AccessToken[]>
  createToken(token: TokenOptions, options?: CallOptions): Promise<NewAccessToken>
  revokeToken(id: string, options?: CallOptions): Promise<AccessToken>

  /** One page of the account's pin requests. An administrator without the `account` option searches all accounts. */
  requests(query?: RequestQuery, options?: CallOptions): Promise<RequestPage>
  request(id: string, options?: CallOptions): Promise<PinRequest>
  removeRequest(id: string, options?: CallOptions): Promise<PinRequest>
  /**
   * Makes `target`, a CID or an IPFS path, the current version of a named pin. An older version is released once `keep`
   * newer ones are pinned. `keep` defaults to that of the previous version, or 1.
   */
  setNamedPin(
    name: string,
    target: string,
    pin?: Partial<PinOptions>,
    options?: { readonly keep?: number | undefined } & CallOptions,
  ): Promise<PinRequest>
}

const timeText = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString()

/** JSON would turn NaN into null, which means "no limit". */
const rejectNaN = (key: string, value: unknown): unknown => {
  if (typeof value === 'number' && !Number.isFinite(value)) throw new TypeError(`${key} cannot be ${value}`)
  return value
}

const json = (value: object) => ({
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(value, rejectNaN),
})

/** Throws TypeError for a name that would select another route, because servers decode and normalize paths. */
function segment(name: string): string {
  if (/\/|^\.\.?$/.test(name))
    throw new TypeError(`invalid name ${JSON.stringify(name)}: it cannot contain "/", or be "." or ".."`)
  return name
}

const requestEntries = (query: RequestQuery): readonly Entry[] => [
  ['cid', query.cids?.join()],
  ['name', query.name],
  ['match', query.match],
  ['status', query.statuses?.join()],
  ...Object.entries(query.metadata ?? {}).map(([key, value]): Entry => [`meta-${key}`, value]),
  ['before', timeText(query.before)],
  ['after', timeText(query.after)],
  ['cursor', query.cursor],
  ['limit', query.limit],
  ['count', query.withCount || undefined],
]

export const accountCalls = (exchange: Exchange): AccountCalls => ({
  whoAmI: (o) => exchange.one('whoAmI', o),
  accounts: (o) => exchange.one('accounts', o),
  account: async (name, o) => exchange.one('account', { ...o, params: { account: segment(name) } }),
  createAccount: async (name, quota, o) => exchange.one('createAccount', { ...o, ...json({ name, quota }) }),
  setQuota: async (name, quota, o) =>
    exchange.one('setQuota', { ...o, params: { account: segment(name) }, ...json({ quota }) }),
  removeAccount: async (name, { isForced, signal } = {}) =>
    exchange.one('removeAccount', {
      signal,
      params: { account: segment(name) },
      query: queryText([['force', isForced || undefined]]),
    }),
  tokens: ({ account, signal } = {}) => exchange.one('tokens', { signal, query: queryText([['account', account]]) }),
  // Unknown options are passed on, so that the server rejects a misspelled expiry.
  createToken: async ({ expiresAt, ...others }, o) =>
    exchange.one('createToken', { ...o, ...json({ ...others, expires_at: timeText(expiresAt) }) }),
  revokeToken: async (id, o) => {
    // A whole token must not end up in a URL, which servers and proxies log.
    if (id.startsWith(TOKEN_PREFIX)) throw new TypeError('a token is revoked by its ID, not by the token itself')
    return exchange.one('revokeToken', { ...o, params: { id: segment(id) } })
  },
  requests: async (query = {}, o) => exchange.one('requests', { ...o, query: queryText(requestEntries(query)) }),
  request: async (id, o) => exchange.one('request', { ...o, params: { id: segment(id) } }),
  removeRequest: async (id, o) => exchange.one('removeRequest', { ...o, params: { id: segment(id) } }),
  setNamedPin: async (name, target, pin = {}, { keep, signal } = {}) =>
    exchange.one('setNamedPin', {
      signal,
      params: { name: segment(name) },
      query: queryText([[target.includes('/') ? 'path' : 'cid', target], ['keep', keep], ...pinOptionEntries(pin)]),
    }),
})
