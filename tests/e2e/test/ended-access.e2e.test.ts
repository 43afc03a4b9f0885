// `authorization.e2e.test.ts` asks who may do what. This file asks it again after something has come back: a peer, an
// old file or a removed pin. The tests share one cluster, and run in order.
import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ADMIN, adminOf } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway } from '../src/gateway.ts'
import { type Entrance, FORMER_USER, type Grant, giveGrants, LIFETIME_MS, userGrants } from '../src/grants.ts'
import type { Peer } from '../src/peer.ts'
import { freePorts } from '../src/ports.ts'
import { asAdmin } from '../src/s3-cluster.ts'

let cluster: TestCluster
let first: Entrance
let second: Entrance
/** It is off while the grants end. */
let absent: Entrance
let removed: Peer
/** A new machine with the secret that the removed one knows. */
let stranger: Peer
let grants: Record<string, Grant>
let invitations: { readonly revoked: string; readonly expired: string }
let hasExpired = false

const file = (name: 'backup' | 'export' | 'first') => join(cluster.folder, `yesterday.${name}`)

const clockOf = ({ aheadMs }: Entrance) => ({
  CLOCK_AHEAD_MS: String(aheadMs),
  NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${new URL('../src/wall-clock.ts', import.meta.url)}`,
})
const start = (at: Entrance) => at.peer.start({ env: clockOf(at) })

async function offline(at: Entrance, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await at.peer.service(args, clockOf(at))
  expect(code, stdout + stderr).toBe(0)
}

const namesOf = (isWanted: (grant: Grant) => boolean) =>
  Object.entries(grants).flatMap(([name, grant]) => (isWanted(grant) ? name : []))
const lasting = () => namesOf(({ end }) => end === 'lasts' || (end === 'expires' && !hasExpired))

async function working(at: Entrance): Promise<string[]> {
  const results = await Promise.all(Object.values(grants).map((grant) => grant.works(at)))
  return Object.keys(grants).filter((_, n) => results[n])
}

/** Tries all grants again and again, also while the peer starts, until the lasting ones work. No other may ever work. */
async function expectOnlyLasting(at: Entrance): Promise<void> {
  const worked = new Set<string>()
  await within(60_000, [at.peer], async () => {
    const now = await working(at)
    for (const name of now) worked.add(name)
    expect(now).toEqual(expect.arrayContaining(lasting()))
  })
  expect([...worked].sort()).toEqual(lasting().sort())
}

async function expectNoPeerGetsIn({ peer }: Entrance): Promise<void> {
  for (const outsider of [removed, stranger]) outsider.start({ args: ['--bootstrap', peer.address] })
  for (const outsider of [removed, stranger]) {
    expect(await outsider.exited(), outsider.tail()).toBeGreaterThan(0)
    expect(outsider.tail(3)).toContain('peers invite')
  }
  const { clusterPeers } = await adminOf(peer).id()
  for (const { id } of [removed, stranger]) expect(clusterPeers).not.toContain(id)
  for (const token of hasExpired ? Object.values(invitations) : [invitations.revoked]) {
    const [invited] = await cluster.newPeers(1, { secret: undefined })
    expect(await invited?.service(['init', '--join', token], invited.initEnv)).toMatchObject({ code: 4 })
  }
}

async function expectAllEnded(at: Entrance): Promise<void> {
  await expectOnlyLasting(at)
  await expectNoPeerGetsIn(at)
}

async function entranceOf(peer: Peer, users: readonly (typeof ADMIN)[]): Promise<Entrance> {
  const [s3Port] = await freePorts(1)
  await peer.configure({
    'api.restapi.basic_auth_credentials': Object.fromEntries(users.map(({ user, password }) => [user, password])),
    'api.s3.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${s3Port}`,
  })
  const gatewayPort = await enableGateway(peer, { serve: 'published' })
  return { peer, s3Url: `http://127.0.0.1:${s3Port}`, gatewayPort, aheadMs: 0 }
}

beforeAll(async () => {
  cluster = await TestCluster.create()
  const add = () => cluster.addPeer()
  first = await entranceOf(await add(), [ADMIN, FORMER_USER])
  second = await entranceOf(await add(), [ADMIN])
  absent = await entranceOf(await add(), [ADMIN])
  await cluster.startFixed()
  removed = await add()
  stranger = await add()
  removed.start({ args: ['--bootstrap', first.peer.address] })
  await removed.ready()

  const given = await giveGrants(first, cluster.folder)
  grants = given.grants
  await within(30_000, [absent.peer], async () => expect(await working(absent)).toEqual(Object.keys(grants)))
  grants = { ...grants, ...(await userGrants(first)) }
  expect(await working(first)).toEqual(Object.keys(grants))
  const admin = adminOf(first.peer)
  const invite = (ttlMs: number) => admin.invite({ ttlMs })
  const revoked = await invite(100 * LIFETIME_MS)
  invitations = { revoked: revoked.token, expired: (await invite(LIFETIME_MS)).token }

  await asAdmin(first.peer, 'backup', file('backup'))
  await absent.peer.stop()
  await offline(absent, 'state', 'export', '-f', file('export'))

  for (const { end } of Object.values(grants)) if (typeof end === 'function') await end()
  await given.endAccounts()
  await admin.revokeInvitation(revoked.id)
  await asAdmin(first.peer, 'peers', 'rm', removed.id)
  await removed.exited()
}, 240_000)
afterAll(() => cluster[Symbol.asyncDispose]())

describe('no credential, link or peer that has ended gets access', { timeout: 120_000 }, () => {
  it('at once', () => expectAllEnded(first))

  it('from a peer that was off when it ended', async () => {
    start(absent)
    await expectAllEnded(absent)
  })

  it('after a restart', async () => {
    await first.peer.kill()
    start(first)
    await expectAllEnded(first)
  })

  it('after a downtime of all peers, in which the rest has expired', async () => {
    const all = [first, second, absent]
    await Promise.all(all.map(({ peer }) => peer.stop()))
    await cp(first.peer.setup.folder, file('first'), { recursive: true })
    hasExpired = true
    for (const at of all) start(Object.assign(at, { aheadMs: 48 * LIFETIME_MS }))
    await Promise.all(all.map(expectOnlyLasting))
    await expectNoPeerGetsIn(first)
  })

  it('after an undo of every operation', async () => {
    const operations = []
    for (const account of [undefined, 'kept'])
      for (const { operation } of await Array.fromAsync(adminOf(first.peer, account).operations({})))
        operations.push([...(account === undefined ? [] : ['--account', account]), 'undo', operation])
    // An undo that has only links to restore fails.
    for (const undo of operations) await asAdmin(first.peer, ...undo).catch(() => undefined)
    expect(await adminOf(first.peer).accounts()).toContainEqual(expect.objectContaining({ name: 'removed' }))
    await expectAllEnded(first)
  })

  it.each([[[]], [['--merge']], [['--remove', '--yes']]])('after `restore` of an older file %j', async (flags) => {
    await asAdmin(first.peer, 'restore', ...flags, file('backup'))
    await expectAllEnded(first)
  })

  describe('on a peer that is left alone', () => {
    beforeAll(() => Promise.all([first, second, absent].map(({ peer }) => peer.stop())).then(() => undefined))

    /** Each test begins with the directory that the peer had before the downtime. */
    async function resetFirst({ losesRaft }: { readonly losesRaft: boolean }): Promise<void> {
      const { peer } = first
      await peer.kill()
      await rm(peer.setup.folder, { recursive: true })
      await cp(file('first'), peer.setup.folder, { recursive: true })
      await peer.configure({ 'consensus.raft.init_peerset': [] })
      await peer.writePeerstore([])
      if (losesRaft) await rm(join(peer.setup.folder, 'raft'), { recursive: true })
    }

    it.each([
      ['restore', 'backup', false],
      ['restore', 'backup', true],
      ['import', 'export', false],
      ['import', 'export', true],
    ] as const)(
      'after `state %s` of an older %s (its raft directory was lost: %s)',
      async (command, kind, losesRaft) => {
        await resetFirst({ losesRaft })
        await offline(first, 'state', command, '--force', file(kind))
        start(first)
        await expectAllEnded(first)
        expect(await adminOf(first.peer, 'removed').buckets()).toMatchObject([{ objects: 1 }])
      },
    )

    it('after `restore` into the empty cluster that it has started without its raft directory', async () => {
      await resetFirst({ losesRaft: true })
      await offline(first, 'state', 'cleanup', '--force')
      start(first)
      await first.peer.ready()
      await asAdmin(first.peer, 'restore', file('backup'))
      await expectAllEnded(first)
    })
  })
})
