/** Every kind of access that can end, with how it is given, tried and ended. */

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { GetObjectCommand } from '@aws-sdk/client-s3'
import { getSignedUrl } from '@aws-sdk/s3-request-presigner'
import { createClient } from '@cluster/rest-api/client'
import { ACCOUNT_SCOPES, ADMIN, adminOf } from './accounts.ts'
import { openLink } from './gateway.ts'
import type { Peer } from './peer.ts'
import { sdkFor } from './s3-clients.ts'
import { asAdmin, type S3Key } from './s3-cluster.ts'

/** The lifetime of all grants that expire. */
export const LIFETIME_MS = 3_600_000

/** A peer with the ports on which access is tried. */
export interface Entrance {
  readonly peer: Peer
  readonly s3Url: string
  readonly gatewayPort: number
  /** How far the peer's clock is ahead. An S3 client must sign with the same time. */
  aheadMs: number
}

export interface Grant {
  /** False for any refusal, and while the peer is down. */
  works(at: Entrance): Promise<boolean>
  /**
   * A grant that `follows` ends with its account or with another grant. One that `lasts` must keep working, which shows
   * that the others are not refused merely because the peer is out of order.
   */
  readonly end: (() => Promise<unknown>) | 'follows' | 'expires' | 'lasts'
}

const succeeds = (request: Promise<{ readonly status: number }>): Promise<boolean> =>
  request.then(
    ({ status }) => status === 200,
    () => false,
  )

const send = (url: string, init: RequestInit): Promise<boolean> =>
  succeeds(fetch(url, init).then((response) => response.arrayBuffer().then(() => response)))

/** The account `kept` never ends. Its single grants do. */
const [KEPT, SUSPENDED, REMOVED] = ['kept', 'suspended', 'removed']
const OBJECT = { Bucket: 'bucket', Key: 'key' }

/** Gives the grants that all peers honour. */
export async function giveGrants(at: Entrance, folder: string) {
  const admin = adminOf(at.peer)
  for (const account of [KEPT, SUSPENDED, REMOVED]) await admin.createAccount(account)
  const grants = { ...(await tokens(at)), ...(await s3Keys(at)), ...(await links(at, folder)) }
  const endAccounts = async () => {
    await admin.suspendAccount(SUSPENDED)
    await asAdmin(at.peer, 'accounts', 'rm', '--force', '--yes', REMOVED)
  }
  return { grants, endAccounts }
}

async function tokens({ peer }: Entrance): Promise<Record<string, Grant>> {
  const admin = adminOf(peer)
  const issue = (account: string, expiresAt?: number) =>
    admin.createToken({ account, scopes: ACCOUNT_SCOPES, expiresAt })
  const grant = ({ token }: { readonly token: string }, end: Grant['end']): Grant => ({
    end,
    works: ({ peer }) => send(`${peer.restUrl}/requests`, { headers: { authorization: `Bearer ${token}` } }),
  })
  const revoked = await issue(KEPT)
  const child = await createClient({ host: peer.restUrl, auth: { token: revoked.token } }).createToken({
    account: KEPT,
    scopes: ['read'],
  })
  const revokedAdmin = await admin.createToken({ account: KEPT, scopes: ['admin'] })
  return {
    'a token': grant(await issue(KEPT), 'lasts'),
    'a revoked token': grant(revoked, () => admin.revokeToken(revoked.id)),
    'the child of a revoked token': grant(child, 'follows'),
    'a revoked admin token': grant(revokedAdmin, () => admin.revokeToken(revokedAdmin.id)),
    'an expired token': grant(await issue(KEPT, Date.now() + LIFETIME_MS), 'expires'),
    'the token of a suspended account': grant(await issue(SUSPENDED), 'follows'),
    'the token of a removed account': grant(await issue(REMOVED), 'follows'),
  }
}

async function s3Keys(at: Entrance): Promise<Record<string, Grant>> {
  const admin = adminOf(at.peer)
  const sdk = ({ s3Url, aheadMs }: Entrance, { accessKeyId, secretAccessKey }: S3Key) =>
    sdkFor({ url: s3Url, key: { accessKeyId, secretAccessKey } }, { systemClockOffset: aheadMs })
  const issue = (account: string, expiresAt?: number) =>
    admin.createS3Key({ account, scopes: ACCOUNT_SCOPES, expiresAt })
  const [kept, suspended, removed] = [await issue(KEPT), await issue(SUSPENDED), await issue(REMOVED)]
  for (const key of [kept, suspended, removed]) {
    const s3 = sdk(at, key)
    await s3.createBucket({ Bucket: OBJECT.Bucket })
    await s3.putObject({ ...OBJECT, Body: key.accessKeyId })
    s3.destroy()
  }
  const givenAt = new Date()
  // A presigned URL names its host, so it is signed anew for each peer, with the date on which it was given.
  const signed = (key: S3Key, end: Grant['end'], link?: { readonly expiresIn: number }): Grant => ({
    end,
    async works(to) {
      const signingDate = link === undefined ? new Date(Date.now() + to.aheadMs) : givenAt
      return send(await getSignedUrl(sdk(to, key), new GetObjectCommand(OBJECT), { ...link, signingDate }), {})
    },
  })
  const revoked = await issue(KEPT)
  const aWeek = { expiresIn: 7 * 86_400 }
  return {
    'an S3 key': signed(kept, 'lasts'),
    'a presigned URL': signed(kept, 'lasts', aWeek),
    'a revoked S3 key': signed(revoked, () => admin.revokeToken(revoked.accessKeyId)),
    'the presigned URL of a revoked S3 key': signed(revoked, 'follows', aWeek),
    'an expired S3 key': signed(await issue(KEPT, Date.now() + LIFETIME_MS), 'expires'),
    'an expired presigned URL': signed(kept, 'expires', { expiresIn: LIFETIME_MS / 1_000 }),
    'the S3 key of a suspended account': signed(suspended, 'follows'),
    'the S3 key of a removed account': signed(removed, 'follows'),
  }
}

async function links({ peer }: Entrance, folder: string): Promise<Record<string, Grant>> {
  let made = 0
  const publish = async (account: string | undefined, ...flags: string[]): Promise<string> => {
    const content = join(folder, `content-${made++}`)
    await mkdir(content)
    await writeFile(join(content, 'index.html'), content)
    return asAdmin(peer, ...(account === undefined ? [] : ['--account', account]), 'publish', content, ...flags)
  }
  const grant = (url: string, end: Grant['end']): Grant => ({
    end,
    works: ({ gatewayPort }) => succeeds(openLink(Object.assign(new URL(url), { port: gatewayPort }).href)),
  })
  const stop = (address: string) => () => asAdmin(peer, 'sites', 'rm', address)
  const [stopped, stoppedByAccount, takenDown] = [await publish(undefined), await publish(KEPT), await publish(KEPT)]
  const blog = await publish(undefined, '--name', 'blog')
  await asAdmin(peer, 'sites', 'add', 'blog', '--domain', 'blog.example.org')
  const { cid = '' } = (await adminOf(peer).shares()).find((share) => takenDown.includes(share.cid)) ?? {}
  const expiry = ['--expire-in', `${LIFETIME_MS / 1_000}s`]
  return {
    'a link': grant(await publish(undefined), 'lasts'),
    'a site': grant(await publish(KEPT, '--name', 'shop'), 'lasts'),
    'a stopped link': grant(stopped, stop(stopped)),
    "an account's stopped link": grant(stoppedByAccount, () =>
      asAdmin(peer, '--account', KEPT, 'sites', 'rm', stoppedByAccount),
    ),
    'an expired link': grant(await publish(undefined, ...expiry), 'expires'),
    "an account's expired link": grant(await publish(KEPT, ...expiry), 'expires'),
    'a link that was taken down': grant(takenDown, () => adminOf(peer).blockPath(cid)),
    'a removed site': grant(blog, stop('blog')),
    'the domain of a removed site': grant('http://blog.example.org/', 'follows'),
    'the link of a suspended account': grant(await publish(SUSPENDED), 'follows'),
    'the site of a suspended account': grant(await publish(SUSPENDED, '--name', 'shop'), 'follows'),
    'the link of a removed account': grant(await publish(REMOVED), 'follows'),
    'the site of a removed account': grant(await publish(REMOVED, '--name', 'shop'), 'follows'),
  }
}

export const FORMER_USER = { user: 'bob', password: 'former' }

/** The peer must have the user `FORMER_USER`. Users belong to its configuration, so these grants work only there. */
export async function userGrants({ peer }: Entrance): Promise<Record<string, Grant>> {
  const basic = { authorization: `Basic ${btoa(`${FORMER_USER.user}:${FORMER_USER.password}`)}` }
  const post = (path: string) => fetch(`${peer.restUrl}${path}`, { method: 'POST', headers: basic })
  const { token } = JSON.parse(await (await post('/token')).text())
  const [cookie = ''] = (await post('/login')).headers.get('set-cookie')?.split(';') ?? []
  const grant = (headers: Record<string, string>, end: Grant['end']): Grant => ({
    end,
    works: (at) => send(`${at.peer.restUrl}/id`, { headers }),
  })
  const removeUser = async () => {
    await peer.configure({ 'api.restapi.basic_auth_credentials': { [ADMIN.user]: ADMIN.password } })
    await asAdmin(peer, 'config', 'reload')
  }
  return {
    'the password of a removed user': grant(basic, removeUser),
    'the JWT of a removed user': grant({ authorization: `Bearer ${token}` }, 'follows'),
    'the session of a removed user': grant({ cookie }, 'follows'),
  }
}
