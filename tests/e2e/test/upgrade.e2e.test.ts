import { it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { LAST_RELEASE } from '../src/releases.ts'
import { expectUpgradeAndDowngrade, inHistory } from '../src/upgrades.ts'

it('a rolling upgrade from the last release, and the way back, lose nothing', inHistory(LAST_RELEASE), async () => {
  await using cluster = await TestCluster.create()
  await expectUpgradeAndDowngrade(cluster, LAST_RELEASE, { 'cluster.allow_anonymous': false })
})
