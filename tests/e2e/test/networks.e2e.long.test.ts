import { describe } from 'vitest'
import { LabCluster } from '../lab/cluster.ts'
import { labObstacle } from '../lab/namespace.ts'
import {
  expectClusterToWork,
  joinThrough,
  NETWORKS,
  randomText,
  seeEachOther,
  withoutElection,
} from '../lab/networks.ts'
import { row } from '../lab/row.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'

const obstacle = await labObstacle()

describe('three peers, two of which joined through the first', () => {
  for (const network of NETWORKS)
    row(
      `connect with ${network.title}, share a file, and survive losing the first`,
      obstacle ?? network.obstacle,
      (context) => expectClusterToWork(network, {}, context),
    )
})

describe('peers on one LAN', () => {
  row('find each other by id, even without a default route', obstacle, async () => {
    await using cluster = await LabCluster.create({ env: { CLUSTER_MDNSINTERVAL: '10s' } })
    const peers = await Promise.all([1, 2, 3].map((n) => cluster.addPeer(`10.0.0.${n}/24`)))
    for (const peer of peers) {
      await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
      peer.start()
    }
    await Promise.all(peers.map((peer) => peer.ready()))
  })
})

describe('peers with slow links', () => {
  row('keep their leader while it adds a file, and all pin it, even with five peers', obstacle, async () => {
    await using cluster = await LabCluster.create()
    const peers = await Promise.all([1, 2, 3, 4, 5].map((n) => cluster.addPeer(`10.0.0.${n}/24`)))
    await Promise.all(peers.map(({ host }) => host.limitTo('1mbit')))
    const [first, ...others] = peers
    if (!first) throw new Error('five peers')
    await joinThrough(first, others)
    await seeEachOther(peers)
    await withoutElection(peers, async () =>
      pinnedEverywhere(first, await addText(first, 'large', randomText(150_000)), peers, 60_000),
    )
  })

  row('keep their leader during a long transfer, even if TCP would fill a queue of ten seconds', obstacle, async () => {
    await using cluster = await LabCluster.create()
    const peers = await Promise.all([1, 2, 3].map((n) => cluster.addPeer(`10.0.0.${n}/24`)))
    for (const { host } of peers) {
      await host.namespace.run(...'tc qdisc replace dev eth0 root tbf rate 2mbit burst 16k latency 10s'.split(' '))
      await host.namespace.run('sysctl', 'net.ipv4.tcp_congestion_control=reno')
    }
    const [first, ...others] = peers
    if (!first) throw new Error('three peers')
    await joinThrough(first, others)
    await seeEachOther(peers)
    await withoutElection(peers, async () =>
      pinnedEverywhere(first, await addText(first, 'large', randomText(2_500_000)), peers, 90_000),
    )
  })

  row('transfer existing content to a peer that joins later', obstacle, async () => {
    await using cluster = await LabCluster.create()
    const peers = await Promise.all([1, 2].map((n) => cluster.addPeer(`10.0.0.${n}/24`)))
    await Promise.all(peers.map(({ host }) => host.limitTo('2mbit')))
    const [first, second] = peers
    if (!first || !second) throw new Error('two peers')
    first.start()
    await first.ready()
    const cid = await addText(first, 'large', randomText(3_000_000))
    second.start({ args: ['--bootstrap', first.address] })
    await second.ready()
    await pinnedEverywhere(second, cid, peers, 60_000)
  })
})
