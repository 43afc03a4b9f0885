import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { startWith, untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { cpuMs, seconds } from './process-stats.ts'
import { checkImported } from './read-pins.ts'
import { writeState } from './state-file.ts'

/**
 * Measures the CPU time needed to count replicas in a healthy cluster, with N pins and with a tenth as many.
 * `node --conditions=@cluster/source tests/e2e/bench/health.ts [--pins N] [--peers N]`. Needs a build.
 *
 * Each peer counts replicas once per ping interval. `GET /health/replicas` does the same, but always queries every
 * member. The CPU time that this request costs on all peers together is therefore an upper bound for one peer's
 * periodic count.
 */
const { values } = parseArgs({
  options: { pins: { type: 'string', default: '1000000' }, peers: { type: 'string', default: '3' } },
  strict: false,
})
const COUNTS = 500
const ROUNDS = 5
const PING_INTERVAL_MS = 15_000
const IDLE_MS = 30_000
const PINNED_WITHIN_MS = 3_600_000

async function measure(pins: number): Promise<void> {
  const startedAt = performance.now()
  const reached = (step: string) =>
    console.error(`${pins} pins, after ${seconds(performance.now() - startedAt)}: ${step}`)
  using kubos = await startFakeKubos(Number(values.peers), pins)
  await using cluster = await TestCluster.create()
  for (const api of kubos.apis) await cluster.addPeer({ ipfs: { kubo: api } })
  const { peers } = cluster
  const state = join(cluster.folder, 'state.jsonl')
  await writeState(state, pins)
  reached('IPFS and the state file have the pins')
  await startWith(state, peers)
  reached('the state is imported, and all peers are ready')
  const isHealthy = async (url = peers[0]?.restUrl) =>
    /"under_replicated":0\b/.test(await (await fetch(`${url}/health/replicas`)).text())
  // Poll /health/replicas, which counts replicas on demand. The cached count in /health/ready can stay stale for a long
  // time. During startup, counting requires a scan of all pins, and the peer waits up to 20 times as long as the scan
  // took before it counts again.
  for (const { restUrl } of peers)
    await eventually(() => isHealthy(restUrl), { timeoutMs: PINNED_WITHIN_MS, intervalMs: 1_000 })
  reached('no pin is under-replicated')
  await untilIdle(cluster)
  const cpu = () => peers.reduce((sum, peer) => sum + cpuMs(peer), 0)
  reached(`the peers are idle, and have used ${seconds(cpu())} of CPU`)

  const cpuOf = async (work: () => Promise<unknown>) => {
    const before = cpu()
    await work()
    return cpu() - before
  }
  const count = async () => {
    for (let n = 0; n < COUNTS; n++) if (!(await isHealthy())) throw new Error('a pin is under-replicated')
  }
  await count()
  const rounds: number[] = []
  for (let round = 0; round < ROUNDS; round++) rounds.push((await cpuOf(count)) / COUNTS)
  rounds.sort((a, b) => a - b)
  const perCountMs = rounds[Math.floor(ROUNDS / 2)] ?? Number.NaN
  const range = `${rounds[0]?.toFixed(1)} to ${rounds.at(-1)?.toFixed(1)}`
  const idle = (await cpuOf(() => sleep(IDLE_MS))) / IDLE_MS / peers.length
  await checkImported(peers, pins)
  const percent = (share: number) => `${(100 * share).toFixed(2)} % of a core`
  console.log(
    `${pins} pins: ${perCountMs.toFixed(1)} ms of CPU per count (${range}), ${percent(perCountMs / PING_INTERVAL_MS)}; ` +
      `a whole idle peer ${percent(idle)}`,
  )
}

await measure(Number(values.pins) / 10)
await measure(Number(values.pins))
