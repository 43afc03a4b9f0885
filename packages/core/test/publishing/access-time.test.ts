import { account, reaches } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import { nanosOf, PinKey, pinOf, publishedMark } from '@cluster/interface'
import { blocks, DagIpfs, leaf } from '@cluster/replica/harness'
import { MemoryFiles } from '@cluster/testkit'
import { clockOffBy, now, pass, run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const MINUTE = 60_000
const DAY = 1_440 * MINUTE
const page = leaf('page')
const cid = `${page}`
const works = (attempt: () => unknown) =>
  Promise.try(attempt).then(
    () => true,
    () => false,
  )

async function setUp({ downtimeMs = 0 } = {}) {
  const files = new MemoryFiles()
  await files.write('clock.json', JSON.stringify({ now: now() - downtimeMs }))
  const off = { ms: 0 }
  const { cluster, ipfs } = await virtualPeer({ files, clock: clockOffBy(off) })
  new DagIpfs(ipfs).stored.set(keyOf(page), blocks.get(cid) as Uint8Array)
  const alice = await run(account(cluster, 'alice'))
  /** Makes a link and a token. Returns whether the link works, whether it is listed, and whether the token works. */
  const grant = async (lifetimeMs: number) => {
    const expiresAt = now() + lifetimeMs
    await run(cluster.pin(pinOf(cid, { metadata: { [PinKey.published]: publishedMark(cid, expiresAt) } })))
    const { token } = await run(cluster.accounts.createToken({ account: 'alice', scopes: ['read'], expiresAt }))
    return async () => [
      await works(() => cluster.gatewaySource.openPublished?.(cid)),
      (await cluster.sites.shares()).length > 0,
      await works(() => cluster.accounts.authenticate(token)),
    ]
  }
  return { cluster, alice, off, grant }
}

const OPEN = [true, true, true]
const ENDED = [false, false, false]

it('a link and a token end on time after a downtime', async () => {
  const { grant } = await setUp({ downtimeMs: 2 * DAY })
  const access = await grant(MINUTE)
  expect(await access()).toEqual(OPEN)
  await pass(MINUTE)
  expect(await access()).toEqual(ENDED)
})

it('a clock that is set back neither revives nor extends a link or a token', async () => {
  const { grant, off } = await setUp()
  const access = await grant(2 * MINUTE)
  off.ms = -DAY
  expect(await access()).toEqual(OPEN)
  await pass(2 * MINUTE)
  expect(await access()).toEqual(ENDED)
  off.ms = -2 * DAY
  expect(await access()).toEqual(ENDED)
})

it('after a clock was set back, a link that would be dead from the start is refused', async () => {
  const { cluster, off } = await setUp()
  off.ms = -DAY
  const publish = (lifetimeMs: number) =>
    cluster.pin(pinOf(cid, { metadata: { [PinKey.published]: publishedMark(cid, now() - DAY + lifetimeMs) } }))
  await expect(run(publish(MINUTE))).rejects.toThrow('was set back')
  await run(publish(2 * DAY))
  expect(await cluster.sites.shares()).toHaveLength(1)
})

it('a clock that is 400 days ahead ends access only until it is corrected', async () => {
  const { grant, off } = await setUp()
  const access = await grant(DAY)
  off.ms = 400 * DAY
  expect(await access()).toEqual(ENDED)
  await pass(2 * MINUTE)
  off.ms = 0
  expect(await access()).toEqual(OPEN)
  expect(await (await grant(MINUTE))()).toEqual(OPEN)
})

it.each(['a plain pin', 'a request'])('%s is not served once it has expired, while its removal waits', async (kind) => {
  const { cluster, alice } = await setUp({ downtimeMs: 2 * DAY })
  const expireAt = nanosOf(now() + MINUTE)
  await run((kind === 'a request' ? alice : cluster).pin(pinOf(cid, { expireAt })))
  const { lifetimeMs } = await cluster.gatewaySource.open(cid)
  expect(lifetimeMs).toBeGreaterThan(MINUTE - 5_000)
  expect(lifetimeMs).toBeLessThanOrEqual(MINUTE)
  await pass(2 * MINUTE)
  await expect(run(cluster.gatewaySource.open(cid))).rejects.toMatchObject({ code: 'CONTENT_NOT_FOUND' })
  expect(await cluster.pinGet(cid)).toMatchObject({ cid })
})

it('a site neither serves nor lists a version that has expired', async () => {
  const { cluster, alice } = await setUp({ downtimeMs: 2 * DAY })
  const { id } = await run(alice.requests.set({ cid, name: 'blog', expireAt: nanosOf(now() + MINUTE) }))
  await reaches(alice, id, 'pinned')
  const site = await run(alice.sites.set({ name: 'blog' }))
  const served = async () => [await cluster.gatewaySource.resolveSite(site), (await cluster.sites.list())[0]?.cid]
  expect(await served()).toEqual([cid, cid])
  await pass(MINUTE)
  expect(await served()).toEqual([undefined, undefined])
})
