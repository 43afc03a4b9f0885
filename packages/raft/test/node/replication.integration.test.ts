import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger, SeededRandom } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { RaftNode } from '../../src/node/raft-node.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { voters } from '../../src/testing/entries.ts'
import { MemoryNetwork } from '../../src/transport/memory.ts'
import { temporaryFolder } from '../storage/temporary-folder.ts'
import { MapMachine, set } from './map-machine.ts'

const ids = ['a', 'b', 'c']

test('three nodes with file storage agree on every proposal across restarts', async () => {
  const folder = await temporaryFolder()
  const logger = new MemoryLogger()
  let seed = 1
  const startAll = async (network: MemoryNetwork) => {
    const members = []
    for (const id of ids) {
      const machine = new MapMachine()
      const storage = new FileStorage({ folder: `${folder}/${id}`, nodeId: id, segmentBytes: 64 << 10, logger })
      const transport = network.transport(id)
      const deps = {
        storage,
        transport,
        stateMachine: machine,
        clock: systemClock,
        random: new SeededRandom(seed++),
        logger,
      }
      const config = { id, tickMs: 20, electionTimeoutMs: 200, heartbeatIntervalMs: 40, leaderLeaseMs: 200 }
      const node = new RaftNode(deps, { ...config, snapshotThreshold: 150, snapshotIntervalMs: 1 })
      await node.bootstrap(voters(...ids))
      await node.start()
      onTestFinished(() => node.stop())
      members.push({ node, machine })
    }
    return members
  }
  const leaderOf = (members: Awaited<ReturnType<typeof startAll>>) =>
    eventually(() => members.find(({ node }) => node.isLeader) ?? Promise.reject(new Error('no leader yet')))

  const first = await startAll(new MemoryNetwork())
  const { node } = await leaderOf(first)
  const results = await Promise.all(
    Array.from({ length: 400 }, (_, i) => node.propose(set(`key ${i % 10}`, `value ${i}`))),
  )
  expect(results[0]).toEqual([undefined])
  expect(results[399]).toEqual(['value 389'])
  await eventually(() => first.every(({ machine }) => machine.map.get('key 9') === 'value 399'))
  for (const member of first) await member.node.stop()

  const second = await startAll(new MemoryNetwork())
  const leader = await leaderOf(second)
  expect(await leader.node.propose(set('key 9', 'again'))).toEqual(['value 399'])
  await eventually(() => second.every(({ machine }) => machine.map.get('key 9') === 'again'))
})
