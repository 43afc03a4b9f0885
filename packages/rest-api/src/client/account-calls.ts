import type {
  Account,
  NewAccessToken,
  NewS3Key,
  PinOptions,
  PinRequest,
  Quota,
  QuotaChange,
  RequestPage,
  RequestQuery,
  Scope,
  TokenOptions,
  UploadTokenOptions,
} from '@cluster/interface'
import { TOKEN_PREFIX } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { CallOptions, Exchange } from './exchange.ts'
import { type RouteCalls, segment } from './route-calls.ts'
import { metadataEntries, optionEntries, pinOptionEntries, queryText } from './to-query.ts'

/** Accounts, access tokens, pin requests and named pins. Times are Unix milliseconds. Go peers respond with 404. */
export interface AccountCalls {
  /** The first account ends anonymous access to all APIs of the cluster, so it needs credentials. */
  createAccount(name: string, quota?: Quota, options?: CallOptions): Promise<Account>
  /** Null removes a limit. Limits that are not listed stay as they are. */
  setQuota(name: string, change: QuotaChange, options?: CallOptions): Promise<Account>

  createToken(token: TokenOptions, options?: CallOptions): Promise<NewAccessToken>
  /** Creates a key for the S3 API. `tokens` lists it, and `revokeToken` also takes its access key ID. */
  createS3Key(key: TokenOptions, options?: CallOptions): Promise<NewS3Key>
  /** Creates a token for one `POST /upload`. `account` defaults to that of the client's token. */
  createUploadToken(
    token: Omit<UploadTokenOptions, 'account'> & { readonly account?: string | undefined },
    options?: CallOptions,
  ): Promise<NewAccessToken>

  /** One page of the account's pin requests. An administrator without the `account` option searches all accounts. */
  requests(query?: RequestQuery, options?: CallOptions): Promise<RequestPage>
  /**
   * Makes `target`, a CID or an IPFS path, the current version of a named pin. An older version is released once `keep`
   * newer ones are pinned. `keep` defaults to that of the previous version, or 1. With `follows`, each later change of an
   * `/ipns/` path becomes a version too. A lower `keep` that would release more versions needs `isConfirmed`.
   */
  setNamedPin(
    name: string,
    target: string,
    pin?: Partial<PinOptions>,
    options?: {
      readonly keep?: number | undefined
      readonly isConfirmed?: boolean | undefined
      readonly follows?: boolean | undefined
    } & CallOptions,
  ): Promise<PinRequest>
}

const timeText = (ms: number | undefined) => (ms === undefined ? undefined : new Date(ms).toISOString())

/** Unknown options are passed on, so that the server rejects a misspelled expiry. */
const tokenBody = ({ expiresAt, ...others }: TokenOptions) => ({
  ...others,
  // The cast only drops `readonly`, which zod's type of the body lacks.
  scopes: others.scopes as Scope[],
  expires_at: timeText(expiresAt),
})

export const accountCalls = (exchange: Exchange, calls: RouteCalls) =>
  ({
    createAccount: async (name, quota, o) => calls.createAccount({ name, quota }, o),
    setQuota: async (name, quota, o) => calls.setQuota(name, { quota }, o),
    createToken: async (token, o) => calls.createToken(tokenBody(token), o),
    createS3Key: async (key, o) => calls.createS3Key(tokenBody(key), o),
    createUploadToken: async ({ expiresAt, maxBytes, ...others }, o) =>
      calls.createUploadToken({ ...others, max_bytes: maxBytes, expires_at: timeText(expiresAt) }, o),
    revokeToken: async (id, o) => {
      // A whole token must not end up in a URL, which servers and proxies log.
      if (id.startsWith(TOKEN_PREFIX)) throw new TypeError('a token is revoked by its ID, not by the token itself')
      return calls.revokeToken(id, o)
    },
    requests: async (wanted = {}, o) => {
      // An empty list would be left out of the query, and so match every request.
      if (wanted.cids?.length === 0) return { requests: [], next: undefined, count: wanted.withCount ? 0 : undefined }
      const query = queryText([...optionEntries(ROUTES.requests, wanted), ...metadataEntries(wanted.metadata)])
      return exchange.one('requests', { ...o, query })
    },
    setNamedPin: async (name, target, pin = {}, { keep, isConfirmed, follows, signal } = {}) =>
      exchange.one('setNamedPin', {
        signal,
        params: { name: segment(name) },
        query: queryText([
          [follows ? 'follow' : target.includes('/') ? 'path' : 'cid', target],
          ['keep', keep],
          ['confirm', isConfirmed || undefined],
          ...pinOptionEntries(pin),
        ]),
      }),
  }) satisfies AccountCalls & Pick<RouteCalls, 'revokeToken'>
