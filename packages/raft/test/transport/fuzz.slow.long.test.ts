import { written } from '@cluster/msgpack'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger, misuse, SeededRandom, usedMemory, withDamagedTail } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import type { Request } from '../../src/core/types.ts'
import { RaftNode } from '../../src/node/raft-node.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { commands, configurationEntry, snapshotMeta, voters } from '../../src/testing/entries.ts'
import { Libp2pTransport, RAFT_PROTOCOL } from '../../src/transport/libp2p.ts'
import { writeRequest } from '../../src/transport/messages.ts'
import { MapMachine } from '../node/map-machine.ts'
import { nodes, type TestNode } from './nodes.ts'

const ROUNDS = 80
/** The number of concurrent streams opened by the non-member. */
const STREAMS = 8
/** Long timeouts: all nodes share one busy process, which must not make the leader appear dead. */
const LONG_TIMEOUTS = { electionTimeoutMs: 3_000, leaderLeaseMs: 3_000 }
const LIMITS = { timeoutMs: 500, idleMs: 500 }
const WAIT = { timeoutMs: 30_000 }
const MEMORY_MORE_MAX = 32 << 20

/** Three members over real connections. Stopped when the test ends. */
async function groupOf(hosts: readonly TestNode[]): Promise<readonly RaftNode[]> {
  const configuration = voters(...hosts.map(({ id }) => id))
  const group = hosts.map((host, n) => {
    const logger = new MemoryLogger()
    const transport = new Libp2pTransport({ ...host, clock: systemClock, logger }, LIMITS)
    const storage = new MemoryStorage(new MemoryDisk())
    const deps = { storage, transport, stateMachine: new MapMachine(), clock: systemClock, logger }
    return new RaftNode({ ...deps, random: new SeededRandom(n + 1) }, { ...LONG_TIMEOUTS, id: host.id })
  })
  onTestFinished(async () => void (await Promise.all(group.map((node) => node.stop()))))
  for (const node of group) {
    await node.bootstrap(configuration)
    await node.start()
  }
  return group
}

/** Requests that imitate a leader or candidate with a higher term. */
const requestsOf = (from: string, to: string): Request[] => {
  const header = { id: 1, from, to, term: 900 }
  const entries = [...commands(2, 6, 900), configurationEntry(7, 900, voters(from))]
  return [
    { ...header, type: 'append', prevIndex: 1, prevTerm: 1, commit: 7, entries },
    { ...header, type: 'heartbeat' },
    { ...header, type: 'vote', lastIndex: 1e6, lastTerm: 899, leadershipTransfer: true },
    { ...header, type: 'pre-vote', lastIndex: 1e6, lastTerm: 899, leadershipTransfer: false },
    { ...header, type: 'timeout-now', term: 0 },
    { ...header, type: 'snapshot', meta: { ...snapshotMeta(1_000, 899), configuration: voters(from) } },
  ]
}

test('corrupt and forged requests from a non-member change no term, leak no memory and block no writes', async () => {
  const hosts = await nodes(4)
  onTestFinished(async () => void (await Promise.all(hosts.map(({ libp2p }) => libp2p.stop()))))
  const members = hosts.slice(0, 3)
  const rogue = hosts[3]
  if (rogue === undefined) throw new Error('four nodes')
  const group = await groupOf(members)
  const leader = await eventually(() => {
    const found = group.find((node) => node.isLeader && node.status().commit > 1)
    if (found === undefined) throw new Error('no leader yet')
    return found
  }, WAIT)
  await eventually(() => expect(group.map((node) => node.leader)).toEqual(group.map(() => leader.id)), WAIT)
  const { term } = leader.status()
  const before = await usedMemory()
  const openStreams = () =>
    rogue.libp2p.getConnections().reduce((sum, { streams }) => {
      return sum + streams.filter(({ protocol }) => protocol === RAFT_PROTOCOL).length
    }, 0)

  for (let round = 1; round <= ROUNDS; round++) {
    const attack = async (n: number): Promise<void> => {
      const random = new SeededRandom(round * 1_000 + n)
      const target = random.pick(members)
      const frames = requestsOf(rogue.id, target.id).map((request) =>
        written((writer) => writeRequest(writer, request, 5e9)),
      )
      const valid = random.pick(frames)
      const bytes = random.chance(0.3) ? valid : withDamagedTail(random, valid, frames)
      const stream = await rogue.openStream(target.id, RAFT_PROTOCOL, { signal: AbortSignal.timeout(5_000) })
      await misuse(stream, bytes, random)
    }
    // Opening or writing may fail, since the receiver closes these streams.
    const attacks = Array.from({ length: STREAMS }, (_, n) => attack(n).catch(() => {}))
    await Promise.all(attacks)
    const write = leader.propose([new TextEncoder().encode(`key=${round}`)], { signal: AbortSignal.timeout(5_000) })
    await expect(write, `round ${round}`).resolves.toHaveLength(1)
  }

  expect(group.map((node) => node.status().term)).toEqual(group.map(() => term))
  expect(group.map((node) => node.leader)).toEqual(group.map(() => leader.id))
  expect((await usedMemory()) - before).toBeLessThan(MEMORY_MORE_MAX)
  await eventually(() => expect(openStreams()).toBe(0), WAIT)
})
