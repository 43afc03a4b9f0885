import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { FileStorage, MemoryNetwork, RaftNode, silentLogger, systemClock, systemRandom } from '@cluster/raft'
import { Counter } from './counter.ts'
import { ms, quantile, ratio } from './report.ts'

/** Measures the time from the start of a sole voter to its leadership, over `rounds` restarts. */
export async function soleVoterBench(folder: string, limit: number, rounds: number): Promise<string> {
  const own = await mkdtemp(join(folder, 'sole-'))
  const took: number[] = []
  for (let round = 0; round < rounds; round++) {
    const storage = new FileStorage({ folder: own, nodeId: 'a', logger: silentLogger })
    const runtime = { clock: systemClock, random: systemRandom, logger: silentLogger }
    const transport = new MemoryNetwork().transport('a')
    const node = new RaftNode({ storage, transport, stateMachine: new Counter(), ...runtime }, { id: 'a' })
    await node.bootstrap({ servers: [{ id: 'a', suffrage: 'voter' }] })
    const start = performance.now()
    const leads = new Promise<void>((resolve) => node.onChange(({ role }) => role === 'leader' && resolve()))
    await node.start()
    await leads
    took.push(performance.now() - start)
    await node.stop()
  }
  await rm(own, { recursive: true, force: true })
  took.sort((a, b) => a - b)
  const median = quantile(took, 0.5)
  return `median time to leadership ${ms(median)} (${ratio(median, 1_000 / limit)} an append), ${ms(took.at(-1) ?? Number.NaN)} at worst`
}
