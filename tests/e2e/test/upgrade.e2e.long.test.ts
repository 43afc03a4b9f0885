import { eventually, Kubo, kuboMissing, LAST_RELEASE, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { file, labelsOf } from '../src/contents.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from '../src/pins.ts'
import { releaseAt } from '../src/releases.ts'
import { type Machine, untilLeasesEnd } from '../src/stored-blocks.ts'
import { inHistory, upgrade } from '../src/upgrades.ts'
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
import { Writers } from '../src/writers.ts'

it('a crdt cluster replicates between both releases during a rolling upgrade', inHistory(LAST_RELEASE), async () => {
  const programs = await releaseAt(LAST_RELEASE)
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3, { programs, consensus: 'crdt' })
  for (const peer of peers) {
    await peer.writePeerstore(peers)
    await peer.configure({ 'consensus.crdt.trusted_peers': peers.map(({ id }) => id) })
    peer.start()
  }
  await Promise.all(peers.map((peer) => peer.ready()))
  const pins: string[] = []
  const writers = new Writers(peers, {
    async pin(peer, text) {
      await pin(peer, cidOf(text))
      pins.push(cidOf(text))
    },
  })
  for (const peer of peers) {
    await writers.during(() => upgrade(peer))
    for (const writer of peers) {
      const content = await addText(writer, 'file', `added through ${writer.name} after the upgrade of ${peer.name}`)
      await pinnedEverywhere(writer, content, peers, 60_000)
      pins.push(content)
    }
    for (const each of peers) await eventually(() => expectPins(each, pins), { timeoutMs: 20_000 })
  }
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
        await upgrade(upgraded.peer)
        await untilAllocatable(cluster.peers, 3)
        const collectBoth = () => Promise.all([collect(upgraded), collect(old)])
        uploads.push(...(await uploadEachKind(upgraded, destinationOf(old), collectBoth)))
        uploads.push(...(await uploadEachKind(old, destinationOf(upgraded), collectBoth)))
      }
      await upgrade(third.peer)
      for (const resume of resumptions) uploads.push(await resume())
      await untilLeasesEnd(kubo)
      for (const machine of [first, second, third]) await collect(machine, { isForced: true })
      for (const uploaded of uploads) await readBack(first.peer, uploaded)
    },
  )
})
