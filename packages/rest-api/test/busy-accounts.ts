import type {
  AccessToken,
  Account,
  AccountsApi,
  AccountView,
  BucketApi,
  ClusterApi,
  PinRequest,
} from '@cluster/interface'
import { withRefusals } from '@cluster/interface/api'

export const ACCOUNT: Account = {
  name: 'acme',
  createdAt: 1_767_225_600_001,
  quota: { pins: 0, bytes: 2 ** 50 },
  usage: { pins: 10, bytes: 2 ** 40, queued: 1, pinning: 2, pinned: 3, failed: 4 },
}

export const TOKEN: AccessToken = {
  id: 'fedcba9876543210',
  account: ACCOUNT.name,
  label: 'a "label" <&>',
  scopes: ['read', 'add'],
  createdAt: 1_767_225_600_002,
  expiresAt: Date.UTC(2130, 0),
}

export const UPLOAD_TOKEN = 'ipfsc_upload'

export const REQUEST: PinRequest = {
  id: 'r1',
  account: ACCOUNT.name,
  cid: 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6',
  name: 'ü "<a>"',
  metadata: { k: 'v' },
  origins: [],
  mode: 'direct',
  replicationFactorMin: 1,
  replicationFactorMax: 2,
  createdAt: 1_767_225_600_003,
  status: 'failed',
  error: 'an <error>',
  size: 0,
  keep: 3,
}

const PAGE = { requests: [REQUEST], next: 'cursor', count: 2 }

const OBJECT = {
  bucket: 'photos',
  key: 'ü "<a>"',
  cid: REQUEST.cid,
  size: 1,
  etag: 'e',
  modifiedAt: 1,
  headers: { a: 'b' },
}

const READS: Pick<BucketApi, 'list' | 'objects' | 'object' | 'read'> = {
  list: async () => [{ name: OBJECT.bucket, createdAt: 1, objects: 1, bytes: 2 ** 50 }],
  objects: async () => ({ items: [OBJECT], prefixes: ['a/'], next: 'a/' }),
  object: async () => OBJECT,
  async *read() {
    yield Buffer.from('a')
  },
}
// The cast is safe: the REST API only reads buckets.
const BUCKETS = READS as BucketApi

export const viewOfFake = (fake: Partial<ClusterApi> & Pick<AccountView, 'requests'>): AccountView => ({
  ...withRefusals(fake),
  requests: fake.requests,
  buckets: BUCKETS,
})

/** Adds accounts that return non-empty data on every route, but are not enabled. */
export function withAccounts<Api extends Partial<ClusterApi>>(api: Api) {
  const accounts: AccountsApi = {
    isEnabled: false,
    get requiresCredentials() {
      return this.isEnabled
    },
    isCaughtUp: true,
    onChange: () => () => {},
    authenticate: (text) => (text === UPLOAD_TOKEN ? { ...TOKEN, scopes: [], maxBytes: 100 } : TOKEN),
    authenticateKey: () => ({ token: TOKEN, secret: 'secret' }),
    catchUp: async () => {},
    admit: async () => {},
    recordUse: () => {},
    list: async () => [ACCOUNT],
    get: async () => ACCOUNT,
    create: async () => ACCOUNT,
    setQuota: async () => ACCOUNT,
    remove: async () => ({ operation: '1f2e3d4c', requests: 2, tokens: 1 }),
    tokens: async () => [TOKEN],
    createToken: async () => ({ ...TOKEN, token: 'secret' }),
    revokeToken: async () => ({ ...TOKEN, revokedAt: 1_767_225_600_004 }),
    finalizeUpgrade: async () => ({ hasSwitched: true, backup: '/data/raft.before-4.backup' }),
    setSuspended: async () => ({ ...ACCOUNT, suspendedAt: 1_767_225_600_005 }),
    tokensFor: () => ({
      list: (...args) => accounts.tokens(...args),
      create: (wanted, options) => accounts.createToken({ scopes: [], ...wanted }, options),
      createS3Key: async () => ({ ...TOKEN, accessKeyId: 'IPFSCFEDCBA9876543210', secretAccessKey: 'secret' }),
      revoke: (...args) => accounts.revokeToken(...args),
    }),
    requests: async () => PAGE,
  }
  const one = async () => REQUEST
  const requests: AccountView['requests'] = {
    account: async () => ACCOUNT,
    list: async () => PAGE,
    delegates: () => [],
    get: one,
    create: one,
    replace: one,
    set: one,
    follow: one,
    remove: one,
  }
  const view = { ...withRefusals(api), requests, buckets: BUCKETS }
  return Object.assign(api, { accounts, viewOf: () => view, uploadViewOf: () => view })
}
