import { PIN_MODES, REQUEST_STATUSES, SCOPES } from '@cluster/interface'
import * as z from 'zod'
import { cid, count, int64, mapOf, multiaddr } from './common-schemas.ts'

const time = z.iso.datetime({ offset: true })
const scopes = z.array(z.enum(SCOPES))
const limit = (description: string) =>
  z
    .int()
    .min(0)
    .nullable()
    .meta({ description: `${description}; null for no limit` })

const Quota = z.strictObject({
  pins: limit('number of pin requests'),
  bytes: limit('total size of the pin requests'),
  replication: limit('replication factor'),
  rate: limit('API requests per second on each peer'),
})

const Account = z.strictObject({
  name: z.string(),
  created_at: time,
  quota: Quota,
  usage: z
    .strictObject({ pins: count, bytes: int64, queued: count, pinning: count, pinned: count, failed: count })
    .meta({ description: 'what counts towards the quota, and the number of pin requests in each status' }),
})

const AccessToken = z.strictObject({
  id: z.string(),
  account: z.string(),
  label: z.string(),
  scopes,
  created_at: time,
  expires_at: time.nullable(),
  revoked_at: time.nullable(),
})

const PinRequest = z.strictObject({
  id: z.string(),
  account: z.string(),
  cid,
  name: z.string(),
  metadata: mapOf(z.string()),
  origins: z.array(multiaddr),
  mode: z.enum(PIN_MODES),
  replication_factor_min: count,
  replication_factor_max: count,
  created_at: time.meta({ description: 'unique within the account' }),
  expires_at: time.nullable(),
  status: z.enum(REQUEST_STATUSES),
  error: z.string().meta({ description: 'why the request has failed; otherwise empty' }),
  size: int64.nullable().meta({ description: 'the bytes that count towards the quota, once they are known' }),
  keep: count.nullable().meta({ description: 'for a version of a named pin, the number of versions to keep' }),
})

/** The schemas of request bodies. They also validate the requests. */
export const BODY_SCHEMAS = {
  NewAccount: z.strictObject({ name: z.string(), quota: Quota.partial().optional() }),
  QuotaChange: z.strictObject({
    quota: Quota.partial().meta({ description: 'limits that are not listed stay as they are' }),
  }),
  TokenOptions: z.strictObject({
    account: z.string(),
    scopes: scopes.min(1),
    label: z.string().optional(),
    expires_at: time.nullable().optional().meta({ description: 'by default, the token does not expire' }),
  }),
} as const

export const ACCOUNT_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  ...BODY_SCHEMAS,
  Quota,
  Account,
  AccountList: z.array(Account),
  AccountRemoval: z.strictObject({
    operation: z.string().meta({ description: 'operation id, as used by undo' }),
    requests: count.meta({ description: 'number of removed pin requests' }),
    tokens: count.meta({ description: 'number of revoked tokens' }),
  }),
  AccessToken,
  AccessTokenList: z.array(AccessToken),
  NewAccessToken: AccessToken.extend({
    token: z.string().meta({ description: 'the bearer token; it cannot be shown again' }),
  }),
  PinRequest,
  RequestPage: z.strictObject({
    requests: z.array(PinRequest).meta({ description: 'ordered by account, and newest first within an account' }),
    next: z.string().nullable().meta({ description: 'the `cursor` of the next page, if there is one' }),
    count: count.optional().meta({ description: 'number of matches after the cursor; only with `count=true`' }),
  }),
  WhoAmI: z.strictObject({
    user: z.string().meta({ description: 'the name in logs and the history; empty if authentication is off' }),
    administrator: z.boolean(),
    accounts_enabled: z.boolean(),
    scopes,
    account: Account.nullable().meta({ description: 'the account in which the request acts' }),
    token: AccessToken.nullable().meta({ description: 'the access token of the request or its session' }),
  }),
}
