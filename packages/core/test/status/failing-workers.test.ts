import { ClusterError, pinOf } from '@cluster/interface'
import { cidOf, MemoryFiles } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const MINUTE = 60_000

async function start() {
  const disks: MemoryFiles[] = []
  const prepare = async () => {
    const files = new MemoryFiles()
    disks.push(files)
    return { files }
  }
  const world = await World.start(3, {}, [], { prepare })
  onTestFinished(() => world.stop())
  world.leader = PEERS[0]
  const failing = async () => {
    const { conditions = [] } = await world.run(world.first.cluster.overview())
    return conditions.filter(({ name }) => name === 'ClusterWorkerFailing')
  }
  const breakSecondDisk = () => {
    const [, files = new MemoryFiles()] = disks
    return vi
      .spyOn(files, 'write')
      .mockRejectedValue(new ClusterError('DISK_FAILED', { file: 'clock.json', why: 'EIO' }))
  }
  return { world, failing, breakSecondDisk }
}

it('another peer names a worker that keeps failing, with the time and the error, until it succeeds', async () => {
  const { world, failing, breakSecondDisk } = await start()
  const write = breakSecondDisk()
  const since = new Date(world.clock.now() + MINUTE).toISOString()
  await world.clock.advance(2.5 * MINUTE)
  expect(await failing()).toEqual([])
  await world.clock.advance(MINUTE)
  const summary = expect.stringMatching(`failed 3 times on peer1 since ${since}: .*clock.json.*EIO`)
  expect(await failing()).toMatchObject([{ peer: PEERS[1], instance: 'saving the trusted time', summary }])
  write.mockRestore()
  await world.clock.advance(MINUTE)
  expect(await failing()).toEqual([])
})

it.each<[string, (world: World) => unknown]>([
  ['an IPFS node is down', (world) => Object.assign(world.peer(1).ipfs, { away: true })],
  ['there is no leader', (world) => Object.assign(world, { hasLeader: false })],
  ['a peer is off', (world) => world.crash(2)],
  ['a peer is frozen', (world) => world.frozen.add(PEERS[2])],
])('no worker counts as failing while %s', async (_, fault) => {
  const { world, failing } = await start()
  const expireAt = BigInt(world.clock.now() + MINUTE) * 1_000_000n
  await world.run(world.first.cluster.pin(pinOf(cidOf('expiring'), { expireAt })))
  await world.run(
    world.first.cluster.pin(pinOf(cidOf('lasting'), { replicationFactorMin: 2, replicationFactorMax: 2 })),
  )
  fault(world)
  await world.clock.advance(20 * MINUTE)
  expect(await failing()).toEqual([])
})
