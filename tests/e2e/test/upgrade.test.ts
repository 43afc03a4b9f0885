import { it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectRollingUpgrade, inHistory } from '../src/upgrades.ts'

/** The commit of 1.1.0. */
const LAST_RELEASE = 'c3e50ce9'

it('a rolling upgrade from the last release keeps every pin and its content', inHistory(LAST_RELEASE), async () => {
  await using cluster = await TestCluster.create()
  await expectRollingUpgrade(cluster, LAST_RELEASE)
})
