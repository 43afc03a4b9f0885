import {
  ClusterError,
  type DialFailure,
  type PinCallOptions,
  type ProviderSearch,
  pinOf,
  type SearchReport,
  TrackerStatus,
} from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const cid = cidOf('nowhere')
const NO_PROVIDER = 'the search found no provider of the content'
let world: World
/** The running pin request of the second peer. */
let call: PinCallOptions & { fail(err: Error): void }
afterEach(() => world.stop())

async function stall(report: SearchReport): Promise<void> {
  world = await World.start(2)
  for (const { ipfs } of world.peers.values()) ipfs.stuck.add(cid)
  const { ipfs } = world.peer(1)
  const pin = ipfs.pin.bind(ipfs)
  vi.spyOn(ipfs, 'pin').mockImplementation((wanted, options = {}) => {
    if (options.isOffline) return pin(wanted, options)
    return new Promise((_, fail) => {
      call = { ...options, fail }
      options.signal?.addEventListener('abort', () => fail(options.signal?.reason))
    })
  })
  await world.first.cluster.pin(pinOf(cid))
  await settle()
  call.onSearch?.(report)
  expect((await seen())?.error).toBe('')
  await world.clock.advance(6_000)
}

/** The second peer's status and explanation, through the first peer. */
const seen = async () => (await world.first.cluster.explain(cid)).peers.find(({ peer }) => peer === PEERS[1])
const found = (providers: number, ...unreachable: DialFailure[]): ProviderSearch => ({
  outcome: 'answered',
  providers,
  unreachable,
})

it.each<[SearchReport, RegExp, string]>([
  [{ search: { outcome: 'private' } }, /not searched.*"private"/, 'peering'],
  [{ search: { outcome: 'unanswered', errors: ['r: refused'] } }, /no router answered: r: refused/, 'routers'],
  [{ search: found(0) }, /found no provider/, 'check the CID'],
  [{ search: found(2, { node: 'P', reason: 'transport' }) }, /provider P .*QUIC.*1 other provider/, 'Kubo'],
  [{ search: found(1, { node: 'P', reason: 'private-address' }) }, /provider P .*private/, 'allow_private_addresses'],
  [{ search: found(1, { node: 'P', reason: 'relay-only' }) }, /provider P .*relay.*hole punching/, 'TCP port'],
  [{ origins: [{ node: 'O', reason: 'failed', detail: 'refused' }] }, /origin O cannot be dialed: refused/, 'firewall'],
])('explains the stall %j, and does not count it as a failure', async (report, cause, fix) => {
  await stall(report)
  expect(await seen()).toMatchObject({ cause: expect.stringMatching(cause), fix: expect.stringContaining(fix) })
  const { peerMap, replication } = await world.first.cluster.status(cid)
  expect(peerMap.get(PEERS[1])).toMatchObject({ status: TrackerStatus.pinning, error: expect.stringMatching(cause) })
  expect(replication).toMatchObject({ status: 'pinning', unreachable: [] })
  expect(replication?.fault).toBeUndefined()
})

it('keeps the reason through a timeout and its retry, until a new block arrives', async () => {
  await stall({ search: found(0) })
  call.onProgress?.({ blocks: 2, bytes: 2 })
  call.fail(new ClusterError('IPFS_NO_PROGRESS', { cid, afterMs: 1, asked: 1 }))
  await settle()
  const error = expect.stringContaining(NO_PROVIDER)
  expect(await seen()).toMatchObject({ status: TrackerStatus.pinError, error, cause: NO_PROVIDER })
  await world.clock.advance(10_500)
  call.onSearch?.({ search: { outcome: 'searching' } })
  call.onProgress?.({ blocks: 2, bytes: 2 })
  expect(await seen()).toMatchObject({ status: TrackerStatus.pinning, error, cause: NO_PROVIDER })
  call.onProgress?.({ blocks: 3, bytes: 3 })
  expect(await seen()).toMatchObject({ error: '', fix: 'no action needed' })
})

it('says why the cluster allows no search', async () => {
  await stall({})
  expect(await call.maySearch?.()).toBe(false)
  expect((await seen())?.error).toMatch(/^the IPFS network was not searched: the content may be an upload/)
})

it('names both steps to a search if the node is private', async () => {
  const outcome = 'private'
  await stall({ search: { outcome } })
  expect((await seen())?.fix).toMatch(/network to "fetching".*also run `ipfs-cluster-ctl pin edit \w+ --metadata/)
  await world.run(
    Array.fromAsync(world.first.cluster.editPins({ cids: [cid] }, { metadata: { 'pin-search': 'always' } })),
  )
  await settle()
  call.onSearch?.({ search: { outcome } })
  await world.clock.advance(6_000)
  expect((await seen())?.fix).toMatch(/^[^`]*network to "fetching"[^`]*$/)
})

it('does not hide another error behind the reason', async () => {
  await stall({ search: found(0) })
  call.fail(new ClusterError('IPFS_FAILED', { why: 'broken' }))
  await settle()
  expect((await seen())?.cause).toContain('broken')
})

it('forgets the reason when the pin gets other origins', async () => {
  await stall({ origins: [{ node: 'O', reason: 'transport' }] })
  await world.first.cluster.pin(pinOf(cid, { origins: [`/ip4/127.0.0.1/tcp/1/p2p/${PEERS[2]}`] }))
  await settle()
  expect((await seen())?.error).toBe('')
})

it('bounds and escapes the texts of strangers', async () => {
  const text = '\u001b[2J\n\u202e'.repeat(1_000)
  await stall({ search: found(50, ...Array<DialFailure>(50).fill({ node: text, reason: 'failed', detail: text })) })
  expect((await seen())?.error).toMatch(/^[ -~…]{1,1200}and 47 more$/)
})
