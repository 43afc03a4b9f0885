import { ClusterError, PINSET_BACKUP, PinKey, PUBLIC_BACKUPS, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { PEERS, World, type WorldOptions } from '../support/world.ts'

const REFUSED = { code: 'BACKUPS_EXPOSED' }
const BACKUP = pinOf(cidOf('backup'), { metadata: { [PinKey.savedFrom]: PINSET_BACKUP } })
const PLAIN = pinOf(cidOf('plain'))
const PRIVATE: WorldOptions = { isLeaderless: true }
const PUBLIC: WorldOptions = {
  isLeaderless: true,
  async prepare({ ipfs }) {
    ipfs.refusesStrangers = false
    // The node has the backup only once it has fetched it.
    const pin = ipfs.pin.bind(ipfs)
    ipfs.pin = async (wanted, options) => {
      if (options?.isOffline && wanted.cid === BACKUP.cid)
        throw new ClusterError('CONTENT_NOT_HERE', { cid: wanted.cid })
      return pin(wanted, options)
    }
    return { connections: { onConnect: () => () => {}, connected: () => [PEERS[0]] } }
  },
}
let world: World
afterEach(() => world.stop())

async function startWithBackup(): Promise<void> {
  world = await World.start(1, {}, [], PRIVATE)
  for (const pin of [BACKUP, PLAIN]) await world.run(world.first.cluster.pin(pin))
}

async function pinnedBySecond(): Promise<boolean[]> {
  await world.clock.advance(60_000)
  return [BACKUP, PLAIN].map(({ cid }) => world.peer(1).ipfs.pinned.has(cid))
}

const accept = () => world.run(world.first.cluster.pin(pinOf(PUBLIC_BACKUPS.cid)))

it('a public peer does not start in a cluster with a pinset backup', async () => {
  await startWithBackup()
  await expect(world.join(PUBLIC)).rejects.toMatchObject(REFUSED)
  const { ipfs, deps } = world.peer(1)
  world.peers.delete(PEERS[1])
  expect([ipfs.pinned.size, deps.backupGuard.mayServeStrangers]).toEqual([0, false])
})

it.each([
  ['a private peer', PRIVATE, false],
  ['a public peer, once that is accepted,', PUBLIC, true],
])('%s joins and pins the backup', async (_, node, isAccepted) => {
  await startWithBackup()
  if (isAccepted) await accept()
  await world.join(node)
  expect(await pinnedBySecond()).toEqual([true, true])
})

it('a public follower starts, but does not fetch the backup until that is accepted', async () => {
  await startWithBackup()
  await world.join(PUBLIC, { followerMode: true })
  expect(await pinnedBySecond()).toEqual([false, true])
  const { tracker, deps } = world.peer(1)
  expect(deps.backupGuard.mayServeStrangers).toBe(true)
  expect((await tracker.status(BACKUP.cid, {})).error).toContain('is a pinset backup')
  await accept()
  await world.clock.advance(120_000)
  expect(await pinnedBySecond()).toEqual([true, true])
})

it('a public peer does not start among private ones, but a public follower does', async () => {
  world = await World.start(1, {}, [], PRIVATE)
  await expect(world.join(PUBLIC)).rejects.toThrow('this cluster is private')
  world.peers.delete(PEERS[1])
  await world.join(PUBLIC, { followerMode: true })
})

async function startMixed(): Promise<void> {
  world = await World.start(1, {}, [], PRIVATE)
  await accept()
  await world.join(PUBLIC)
  await world.run(world.first.cluster.unpin(PUBLIC_BACKUPS.cid))
}

it('a running public peer does not fetch a backup that was made without knowledge of it', async () => {
  await startMixed()
  for (const pin of [BACKUP, PLAIN]) await world.first.deps.consensus.logPin(pin)
  expect(await pinnedBySecond()).toEqual([false, true])
})

it('a backup is refused while a public peer is offline', async () => {
  await startMixed()
  await world.clock.advance(30_000)
  world.crash(1)
  await world.clock.advance(600_000)
  const { policy, peerSet, backupGuard } = world.first.deps
  expect(peerSet.storagePeers()).not.toContain(PEERS[1])
  Object.assign(policy.sync, { offlinePeers: () => [PEERS[1]] })
  await expect(world.run(backupGuard.assertMaySave({ namesPeers: true }))).rejects.toThrow('strangers could read it')
})
