import { expect, it } from 'vitest'
import { startBusyCluster } from '../bench/own-work.ts'

it("a peer's own work causes no election: long lists and a large add at once, under write load", async () => {
  await using cluster = await startBusyCluster({ pins: 50_000, megabytes: 128 })
  const work = cluster.workloads['all three concurrently'] ?? expect.fail('the cluster has no such workload')
  await cluster.writeDuring(work)
  expect(cluster.elections()).toEqual([])
}, 600_000)
