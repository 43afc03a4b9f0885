import { car, dagOf, labelsOf } from '@cluster/e2e/contents.ts'
import { damageOf, type Machine, storedBlocks, untilLeasesEnd } from '@cluster/e2e/stored-blocks.ts'
import {
  collect,
  destinationOf,
  readBack,
  untilAllocatable,
  untilStored,
  uploadEachKind,
} from '@cluster/e2e/uploads.ts'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { GoPeer } from '../src/go-peer.ts'
import { MixedCluster } from '../src/mixed.ts'
import { call } from '../src/rest.ts'

/** Go's adder has one way to send blocks. Its uploads differ in their size, the place of the root, and the pin. */
const GO_UPLOADS = [
  { kind: 'small', chunks: 1 },
  { kind: 'streamed', chunks: 40 },
  { kind: 'CAR', chunks: 8, isRootFirst: true },
  { kind: 'shard', chunks: 8, query: '&shard' },
]

/** Collects garbage while Go's streams are open, between their end and their pins, and after the pins. */
async function uploadFromGo(go: GoPeer, to: Machine): Promise<void> {
  const uploads = GO_UPLOADS.map((each) => ({ ...each, labels: labelsOf(`${each.kind} ${to.peer.name}`, each.chunks) }))
  const collected = untilStored(destinationOf(to), labelsOf(`streamed ${to.peer.name}`, 1)).then(() => collect(to))
  async function* blocksOf({ labels, isRootFirst }: (typeof uploads)[number]) {
    const [root, ...leaves] = dagOf(labels)
    const blocks = isRootFirst ? [root, ...leaves] : [...leaves, root]
    yield* blocks.slice(0, -2)
    await collected
    yield* blocks.slice(-2)
  }
  await Promise.all([collected, ...uploads.map((each) => go.sendBlocks(to.peer, blocksOf(each)))])
  await collect(to)
  for (const { labels, query = '' } of uploads)
    await call(go, 'POST', `/pins/${dagOf(labels)[0].cid}?user-allocations=${to.peer.id}${query}`)
  await collect(to, { isForced: true })
  const stored = await storedBlocks(to)
  for (const { kind, labels } of uploads) {
    const [{ cid }] = dagOf(labels)
    expect(damageOf(stored, cid), kind).toBeUndefined()
    await readBack(to.peer, { content: car(kind, labels), cid })
  }
}

it('every kind of upload to and from a Go peer survives garbage collection', skipFor(await kuboMissing()), async () => {
  await using kubo = await Kubo.start()
  await using cluster = await MixedCluster.create()
  const embedded = { peer: await cluster.addOurs({}, { ipfs: 'embedded' }) }
  const withKubo = { peer: await cluster.addOurs({}, { ipfs: { kubo: kubo.api } }), kubo }
  // A cluster that the embedded node had founded would be private.
  withKubo.peer.start()
  await withKubo.peer.ready()
  embedded.peer.start({ args: ['--bootstrap', withKubo.peer.address] })
  await embedded.peer.ready()
  const go = await cluster.addGo('gopeer', { claimsIpfs: true })
  if (!(go instanceof GoPeer)) throw new TypeError('only gopeer exposes its blocks')
  await go.join(embedded.peer.address)
  await go.connect(withKubo.peer)
  await untilAllocatable([embedded.peer], 3)

  await Promise.all([uploadFromGo(go, embedded), uploadFromGo(go, withKubo)])
  await uploadEachKind(embedded, go, () => collect(embedded))
  await untilLeasesEnd(kubo)
})
