import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { file, labelsOf } from '../src/contents.ts'
import { LAST_RELEASE, releaseAt } from '../src/releases.ts'
import { type Machine, untilLeasesEnd } from '../src/stored-blocks.ts'
import { expectUpgradeAndDowngrade, inHistory, upgrade } from '../src/upgrades.ts'
import {
  collect,
  destinationOf,
  interrupt,
  onlyOn,
  RESUMABLE_CHUNKS,
  readBack,
  untilAllocatable,
  untilStored,
  upload,
  uploadEachKind,
} from '../src/uploads.ts'

/** Earlier releases that are still in use. */
const [RELEASE_1_1, RELEASE_1_2] = ['c3e50ce9', 'af8553c8']

it('a rolling upgrade from 1.2.0, and the way back, lose nothing', inHistory(RELEASE_1_2), async () => {
  await using cluster = await TestCluster.create()
  await expectUpgradeAndDowngrade(cluster, RELEASE_1_2)
})

it('a rolling upgrade from 1.1.0, and the way back, lose nothing', inHistory(RELEASE_1_1), async () => {
  await using cluster = await TestCluster.create()
  const laterKeys = { 'cluster.auto_gc': true, 'ipfs_connector.embedded.network': 'private' }
  await expectUpgradeAndDowngrade(cluster, RELEASE_1_1, laterKeys)
})

/** Leaves the lease of an interrupted upload on a peer. Returns a function that resumes it after a collection. */
async function openLease(on: Machine) {
  const to = destinationOf(on)
  const labels = labelsOf(`interrupted on ${on.peer.name}`, RESUMABLE_CHUNKS)
  const content = file('interrupted', labels)
  // The last of these chunks is in a later batch than the first, which is then leased.
  await interrupt(on.peer, to, content, () => untilStored(to, labels.slice(0, 34)))
  return async () => {
    await collect(on)
    let skipped = 0
    const onProgress = ({ skippedBytes }: { skippedBytes: number }) => {
      skipped = skippedBytes
    }
    const uploaded = await upload(on.peer, content, { options: onlyOn(to), isIncremental: true, onProgress })
    expect(skipped, `the bytes that ${on.peer.name} has kept`).toBeGreaterThan(0)
    return uploaded
  }
}

describe('during an upgrade from the last release,', skipFor(await kuboMissing()), () => {
  it(
    'stores, open leases and uploads in both directions survive garbage collection',
    inHistory(LAST_RELEASE),
    async () => {
      await using kubo = await Kubo.start()
      await using cluster = await TestCluster.create()
      const programs = await releaseAt(LAST_RELEASE)
      const first = { peer: await cluster.addPeer({ programs }) }
      const second = { peer: await cluster.addPeer({ programs, ipfs: { kubo: kubo.api } }), kubo }
      const third = { peer: await cluster.addPeer({ programs }) }
      await cluster.startFixed()
      await untilAllocatable(cluster.peers, 3)
      const resumptions = await Promise.all([first, second].map(openLease))
      const uploads = []
      for (const [upgraded, old] of [
        [first, second],
        [second, third],
      ] as const) {
        await upgrade(cluster, upgraded.peer)
        await untilAllocatable(cluster.peers, 3)
        const collectBoth = () => Promise.all([collect(upgraded), collect(old)])
        uploads.push(...(await uploadEachKind(upgraded, destinationOf(old), collectBoth)))
        uploads.push(...(await uploadEachKind(old, destinationOf(upgraded), collectBoth)))
      }
      await upgrade(cluster, third.peer)
      for (const resume of resumptions) uploads.push(await resume())
      await untilLeasesEnd(kubo)
      for (const machine of [first, second, third]) await collect(machine, { isForced: true })
      for (const uploaded of uploads) await readBack(first.peer, uploaded)
    },
  )
})
