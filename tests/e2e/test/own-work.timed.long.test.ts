import { expect, it } from 'vitest'
import { startBusyCluster } from '../bench/own-work.ts'

it("a peer's own work causes no election: long lists and a large add, under write load", async () => {
  await using cluster = await startBusyCluster({ pins: 50_000, megabytes: 128 })
  for (const [title, work] of Object.entries(cluster.workloads)) {
    await cluster.writeDuring(work)
    expect(cluster.elections(), title).toEqual([])
  }
}, 600_000)
