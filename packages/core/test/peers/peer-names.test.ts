import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { amongMembers } from '@cluster/peer-kit/harness'
import { jsonFilesIn } from '@cluster/runtime/files'
import { expect, it, onTestFinished } from 'vitest'
import { PeerNames, type PeerNamesDeps, storedPeerNames } from '../../src/membership/peers/peer-names.ts'
import { PEERS, World } from '../support/world.ts'

const DAY_MS = 24 * 3_600_000
const FIRST = { id: PEERS[0], peername: 'peer0', isRemoved: false }
const SECOND = { id: PEERS[1], peername: 'peer1', isRemoved: false }
const NO_PINGS = { latestOf: () => undefined, onMetric: () => () => {} }
const ALONE = { storagePeers: () => [PEERS[0]], isTrusted: () => true }
const REMOVED = { peerSet: ALONE, policy: amongMembers(ALONE.storagePeers) }
const withoutMembership = (isTrusted = true): Partial<PeerNamesDeps> => ({
  policy: { membershipOf: () => 'unknown', distrusts: () => !isTrusted },
})

async function setUp() {
  const world = await World.start(2)
  const folder = await mkdtemp(join(tmpdir(), 'peer-names-'))
  onTestFinished(async () => {
    await world.stop()
    await rm(folder, { recursive: true })
  })
  /** Starts and stops the names of the first peer, on the same file each time. */
  const run = async (deps: Partial<PeerNamesDeps> = {}) => {
    const files = jsonFilesIn(folder)
    const names = new PeerNames({ ...world.first.deps, ownName: 'peer0', files, ...deps })
    await names.load()
    await names.start()
    await names.stop()
    return names.list()
  }
  return { world, folder, run }
}

it('lists a dead peer with its name', async () => {
  const { world } = await setUp()
  world.crash(1)
  await world.clock.advance(120_000)
  const { cluster } = world.first
  expect(cluster.peerNames()).toEqual([FIRST, SECOND])
  expect(await Array.fromAsync(cluster.peers())).toContainEqual(
    expect.objectContaining({ peername: 'peer1', error: expect.stringContaining('cannot reach') }),
  )
})

it('knows the name of a dead peer after a restart, and while stopped', async () => {
  const { run, folder } = await setUp()
  await run()
  expect(await run({ monitor: NO_PINGS })).toEqual([FIRST, SECOND])
  expect(await storedPeerNames(folder)).toEqual([FIRST, SECOND])
})

it('starts with a damaged file, and leaves the names unknown', async () => {
  const { run, folder } = await setUp()
  await writeFile(join(folder, 'peer-names.json'), '{"peers":')
  expect(await run({ monitor: NO_PINGS })).toEqual([FIRST, { ...SECOND, peername: undefined }])
})

it('remembers a removed peer for a day', async () => {
  const { world, run } = await setUp()
  await run()
  expect(await run(REMOVED)).toEqual([FIRST, { ...SECOND, isRemoved: true }])
  world.setAheadMs = DAY_MS
  expect(await run(REMOVED)).toEqual([FIRST])
})

it('without a membership, remembers an offline peer for a day, or while it is drained', async () => {
  const { world, run } = await setUp()
  await run(withoutMembership())
  const offline = { ...withoutMembership(), peerSet: ALONE, monitor: NO_PINGS }
  expect(await run(offline)).toEqual([FIRST, SECOND])
  world.setAheadMs = DAY_MS
  expect(await run({ ...offline, adminStates: { isExcused: () => true } })).toEqual([FIRST, SECOND])
  expect(await run(offline)).toEqual([FIRST])
})

it('without a membership, forgets an untrusted peer when it goes offline', async () => {
  const { run } = await setUp()
  await run(withoutMembership())
  expect(await run({ ...withoutMembership(false), peerSet: ALONE })).toEqual([FIRST])
})

it('keeps the IPFS node of a dead peer across restarts', async () => {
  const { world, run, folder } = await setUp()
  await run()
  await run({ monitor: NO_PINGS })
  const { id } = await world.peer(1).deps.ipfs.id()
  expect(JSON.parse(await readFile(join(folder, 'peer-names.json'), 'utf8')).peers[1]?.ipfsId).toBe(id)
})
