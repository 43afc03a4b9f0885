import { join } from 'node:path'
import { expect, it } from 'vitest'
import { memoryMb } from '../bench/process-stats.ts'
import { writeState } from '../bench/state-file.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'

/** Use `LARGE_PINS=200000 pnpm exec vitest run --project e2e large-join` for a larger pinset. */
const LARGE = Number(process.env.LARGE_PINS ?? 60_000)
/** This only catches hangs: the peers need about 40 s of CPU time for the default size, and share the CPUs. */
const LARGE_LIMIT_MS = 240_000 + 2 * LARGE

it(
  `a peer joins a cluster with ${LARGE} pins in under 512 MB, even if that takes longer than wait_for_leader_timeout`,
  async () => {
    await using cluster = await TestCluster.create()
    const [first, joiner] = await cluster.addPeers(2, NO_IPFS)
    if (!first || !joiner) throw new Error('two peers')
    const file = join(cluster.folder, 'state')
    await writeState(file, LARGE)
    expect((await first.service(['state', 'import', '--force', file])).code).toBe(0)
    first.start()
    await first.ready(LARGE_LIMIT_MS)
    await joiner.configure({ 'consensus.raft.wait_for_leader_timeout': '500ms' })
    joiner.start({ args: ['--bootstrap', first.address] })
    await joiner.ready(LARGE_LIMIT_MS)
    for (const peer of [first, joiner]) {
      const list = await fetch(`${peer.restUrl}/allocations`)
      expect((await list.text()).trimEnd().split('\n')).toHaveLength(LARGE)
      if (process.platform === 'linux') expect(memoryMb(peer).peak).toBeLessThan(512)
    }
  },
  LARGE_LIMIT_MS,
)
