import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { startBusyCluster } from './own-work.ts'
import { memoryMb } from './process-stats.ts'

/**
 * Measures write latency while the leader lists a large pinset and adds a large file. Fails if that causes an election.
 * `pnpm bench latency [--pins N] [--megabytes N]`. Needs a build.
 */
const { values } = parseArgs({
  options: { pins: { type: 'string', default: '100000' }, megabytes: { type: 'string', default: '256' } },
  strict: false,
})

await using cluster = await startBusyCluster({ pins: Number(values.pins), megabytes: Number(values.megabytes) })
const nothing = () => sleep(3_000)
// Discard one round, in which V8 optimizes the write path.
await cluster.writeDuring(nothing)
console.log('| concurrent work | writes/s | p50, ms | p99, ms |\n| --- | --- | --- | --- |')
for (const [title, work] of Object.entries({ none: nothing, ...cluster.workloads })) {
  const { perSecond, p50Ms, p99Ms } = await cluster.writeDuring(work)
  console.log(`| ${title} | ${[perSecond, p50Ms, p99Ms].map((value) => value.toFixed(0)).join(' | ')} |`)
}
console.log(`\npeak memory of a peer: ${Math.max(...cluster.peers.map((peer) => memoryMb(peer).peak))} MB`)
const elections = cluster.elections()
console.log(`elections: ${elections.length === 0 ? 'none' : `\n${elections.join('\n')}`}`)
if (elections.length > 0) process.exitCode = 1
await cluster.readBack()
