import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { FileStorage, MemoryNetwork, RaftNode, silentLogger, systemClock, systemRandom } from '@cluster/raft'
import { usedMemory } from '@cluster/testkit'
import { Counter } from './counter.ts'
import { LOAD_HEAD, loadRow, measureLoad, PROPOSERS } from './load.ts'
import { count, table } from './report.ts'

async function startGroup(folder: string): Promise<RaftNode[]> {
  const network = new MemoryNetwork()
  const ids = ['a', 'b', 'c']
  const nodes = ids.map((id) => {
    const storage = new FileStorage({ folder: join(folder, id), nodeId: id, logger: silentLogger })
    const runtime = { clock: systemClock, random: systemRandom, logger: silentLogger }
    const deps = { storage, transport: network.transport(id), stateMachine: new Counter(), ...runtime }
    return new RaftNode(deps, { id })
  })
  for (const node of nodes) {
    await node.bootstrap({ servers: ids.map((id) => ({ id, suffrage: 'voter' })) })
    await node.start()
  }
  return nodes
}

const leaderOf = (nodes: readonly RaftNode[]): Promise<RaftNode> =>
  new Promise((resolve) => {
    for (const node of nodes) node.onChange(({ role }) => role === 'leader' && resolve(node))
  })

async function withGroup<T>(folder: string, use: (leader: RaftNode) => Promise<T>): Promise<T> {
  const own = await mkdtemp(join(folder, 'group-'))
  const nodes = await startGroup(own)
  try {
    return await use(await leaderOf(nodes))
  } finally {
    for (const node of nodes) await node.stop()
    await rm(own, { recursive: true, force: true })
  }
}

/** Three nodes in this process: the throughput of Raft and the disk, without a network. */
export const memoryGroupBench = (folder: string, limit: number, seconds: number): Promise<string> =>
  withGroup(folder, async (leader) => {
    const rows = [LOAD_HEAD]
    for (const proposers of PROPOSERS) rows.push(loadRow(await measureLoad(leader, proposers, seconds), limit))
    return table(rows)
  })

const MILLIONS = 5
const TOGETHER = 1_000
const AT_ONCE = 8

/** Heap usage of the three nodes while their log grows and is compacted. */
export const heapBench = (folder: string): Promise<string> =>
  withGroup(folder, async (leader) => {
    const commands = Array.from({ length: TOGETHER }, () => Buffer.alloc(30, 7))
    const used: string[] = []
    for (let million = 0; million < MILLIONS; million++) {
      let left = 1_000_000 / TOGETHER
      const proposer = async () => {
        while (left-- > 0) await leader.propose(commands)
      }
      await Promise.all(Array.from({ length: AT_ONCE }, proposer))
      used.push(count((await usedMemory()) / 1e6))
    }
    return `MB after each million entries: ${used.join(', ')}`
  })
