import { kuboMissing } from '@cluster/testkit'
import { describe } from 'vitest'
import { CHANGES } from '../lab/changes.ts'
import { labObstacle } from '../lab/namespace.ts'
import { expectClusterToWork, NETWORKS } from '../lab/networks.ts'
import { row } from '../lab/row.ts'

/**
 * Matches the titles of the networks that are tested by default, chosen because they behave differently from each
 * other. Set LAB_NETWORKS=all to test all networks.
 */
const DEFAULT_NETWORKS = /^(public IPv4|private|links)/

const obstacle = (await labObstacle()) ?? (await kuboMissing())
const isWhole = process.env.LAB_NETWORKS === 'all'
const chosen = isWhole ? NETWORKS : NETWORKS.filter(({ title }) => DEFAULT_NETWORKS.test(title))

describe('three peers with Kubo, two of which joined through the first', () => {
  for (const network of chosen)
    row(
      `connect with ${network.title}, share a file, and survive losing the first`,
      obstacle ?? network.obstacle,
      (context) => expectClusterToWork(network, { ipfs: 'kubo' }, context),
    )
})

if (isWhole)
  describe('network changes on a host with Kubo', () => {
    for (const { title, expectToSurvive } of CHANGES)
      row(title, obstacle, (context) => expectToSurvive({ ipfs: 'kubo' }, context))
  })
