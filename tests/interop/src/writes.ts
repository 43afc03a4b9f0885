import { expect } from 'vitest'
import { equalPinsets, type MixedCluster } from './mixed.ts'
import type { RestPeer, Writer } from './rest.ts'

/** Checks that the remaining peers have identical pinsets that include every acknowledged pin. */
export async function expectNothingLost(
  cluster: MixedCluster,
  left: readonly RestPeer[],
  acknowledged: ReadonlySet<string>,
): Promise<void> {
  await cluster.within(10_000, async () => {
    const pins = await equalPinsets(left)
    expect([...acknowledged].filter((cid) => !pins.has(cid))).toEqual([])
  })
}

export async function expectProgress(cluster: MixedCluster, writer: Writer): Promise<void> {
  const before = writer.acknowledged.size
  await cluster.within(20_000, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 20))
}
