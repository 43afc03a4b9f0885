import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { FileStorage, MemoryNetwork, RaftNode, silentLogger, systemClock, systemRandom } from '@cluster/raft'
import { usedMemory } from '@cluster/testkit'
import { Counter } from './counter.ts'
import { COMMAND, LOAD_HEAD, type Load, loadRow, measureLoad, PROPOSERS } from './load.ts'
import { checkLogs } from './read-log.ts'
import { count, table } from './report.ts'

const IDS = ['a', 'b', 'c']

async function startGroup(folder: string): Promise<RaftNode[]> {
  const network = new MemoryNetwork()
  const nodes = IDS.map((id) => {
    const storage = new FileStorage({ folder: join(folder, id), nodeId: id, logger: silentLogger })
    const runtime = { clock: systemClock, random: systemRandom, logger: silentLogger }
    const deps = { storage, transport: network.transport(id), stateMachine: new Counter(), ...runtime }
    return new RaftNode(deps, { id })
  })
  for (const node of nodes) {
    await node.bootstrap({ servers: IDS.map((id) => ({ id, suffrage: 'voter' })) })
    await node.start()
  }
  return nodes
}

const leaderOf = (nodes: readonly RaftNode[]): Promise<RaftNode> =>
  new Promise((resolve) => {
    for (const node of nodes) node.onChange(({ role }) => role === 'leader' && resolve(node))
  })

/** `use` proposes only `command`, and returns its report and the number of acknowledged commands. */
async function withGroup(
  folder: string,
  command: Buffer,
  use: (leader: RaftNode) => Promise<readonly [report: string, acknowledged: number]>,
): Promise<string> {
  const own = await mkdtemp(join(folder, 'group-'))
  const nodes = await startGroup(own)
  try {
    const [report, acknowledged] = await use(await leaderOf(nodes)).finally(async () => {
      for (const node of nodes) await node.stop()
    })
    await checkLogs(own, IDS, command, acknowledged)
    return report
  } finally {
    await rm(own, { recursive: true, force: true })
  }
}

/** Three nodes in this process: the throughput of Raft and the disk, without a network. */
export const memoryGroupBench = (folder: string, limit: number, seconds: number): Promise<string> =>
  withGroup(folder, COMMAND, async (leader) => {
    const loads: Load[] = []
    for (const proposers of PROPOSERS) loads.push(await measureLoad(leader, proposers, seconds))
    const acknowledged = loads.reduce((sum, load) => sum + load.acknowledged, 0)
    return [table([LOAD_HEAD, ...loads.map((load) => loadRow(load, limit))]), acknowledged]
  })

const MILLIONS = 5
const TOGETHER = 1_000
const AT_ONCE = 8
const SMALL_COMMAND = Buffer.alloc(30, 7)

/** Heap usage of the three nodes while their log grows and is compacted. */
export const heapBench = (folder: string): Promise<string> =>
  withGroup(folder, SMALL_COMMAND, async (leader) => {
    const commands = Array.from({ length: TOGETHER }, () => Buffer.from(SMALL_COMMAND))
    const used: string[] = []
    for (let million = 0; million < MILLIONS; million++) {
      let left = 1_000_000 / TOGETHER
      const proposer = async () => {
        while (left-- > 0) await leader.propose(commands)
      }
      await Promise.all(Array.from({ length: AT_ONCE }, proposer))
      used.push(count((await usedMemory()) / 1e6))
    }
    return [`MB after each million entries: ${used.join(', ')}`, MILLIONS * 1_000_000]
  })
