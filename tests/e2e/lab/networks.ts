import { randomBytes } from 'node:crypto'
import { expect, type TestContext } from 'vitest'
import { within } from '../src/checks.ts'
import { addText, cidOf, pin, pinnedEverywhere } from '../src/pins.ts'
import { LabCluster, type LabOptions, type LabPeer } from './cluster.ts'
import { missingProgram } from './namespace.ts'
import { step } from './row.ts'

/** A network between three hosts. */
export interface Network {
  readonly title: string
  addPeer(cluster: LabCluster, n: number): Promise<LabPeer>
  /** Degrades the links before the first peer starts. */
  readonly degrade?: (cluster: LabCluster) => Promise<void>
  /** The size of the file that the test adds to the cluster. */
  readonly bytes?: number
  /** The reason why this machine cannot emulate this network, if any. */
  readonly obstacle?: string | undefined
}

const PRIVATE = (cluster: LabCluster, n: number) => cluster.addPeer(`10.0.0.${n}/24`)

export const NETWORKS: readonly Network[] = [
  { title: 'public IPv4 addresses', addPeer: (cluster, n) => cluster.addPeer(`11.0.0.${n}/24`) },
  { title: 'public IPv6 addresses', addPeer: (cluster, n) => cluster.addPeer(`3fff::${n}/64`) },
  { title: 'dual-stack addresses', addPeer: (cluster, n) => cluster.addPeer(`11.0.0.${n}/24`, `3fff::${n}/64`) },
  {
    title: 'private addresses next to a container bridge address',
    addPeer: (cluster, n) => cluster.addPeer(`10.0.0.${n}/24`, '172.17.0.1/16'),
  },
  {
    title: 'a second interface that drops everything',
    async addPeer(cluster, n) {
      const peer = await PRIVATE(cluster, n)
      await peer.host.addBlackHole(`10.8.0.${n}/24`)
      return peer
    },
  },
  {
    title: 'containers that do not know their published address',
    addPeer: (cluster, n) => cluster.addContained(`11.0.0.${n}/24`),
    obstacle: await missingProgram('iptables'),
  },
  {
    title: 'containers that announce remapped ports',
    addPeer: (cluster, n) => cluster.addAnnounced(`11.0.0.${n}/24`),
    obstacle: await missingProgram('iptables'),
  },
  {
    title: 'links of 2 Mbit/s',
    addPeer: PRIVATE,
    degrade: async ({ peers }) => void (await Promise.all(peers.map(({ host }) => host.limitTo('2mbit')))),
    bytes: 900_000,
  },
  {
    title: 'links with 120 ms RTT and 1 % packet loss',
    addPeer: PRIVATE,
    degrade: ({ lab }) => lab.addLatency(60, 0.01),
    bytes: 5_000_000,
    obstacle: await missingProgram('go', 'version'),
  },
]

export const randomText = (bytes: number): string => randomBytes(bytes / 2).toString('hex')

export async function joinThrough(first: LabPeer, others: readonly LabPeer[]): Promise<void> {
  first.start()
  await first.ready()
  for (const peer of others) peer.start({ args: ['--bootstrap', first.address] })
  await Promise.all(others.map((peer) => peer.ready()))
}

/** A cluster of three peers with private addresses. */
export async function threeJoined(cluster: LabCluster): Promise<readonly [LabPeer, LabPeer, LabPeer]> {
  const peers = await Promise.all([PRIVATE(cluster, 1), PRIVATE(cluster, 2), PRIVATE(cluster, 3)])
  const [first, ...others] = peers
  await joinThrough(first, others)
  await seeEachOther(peers)
  return peers
}

/** Waits until every peer can reach all the others. */
export function seeEachOther(peers: readonly Pick<LabPeer, 'id' | 'name' | 'restUrl' | 'tail'>[]): Promise<void> {
  const ids = peers.map(({ id }) => id).sort()
  return within(20_000, peers, async () => {
    for (const { name, restUrl } of peers) {
      const lines = (await (await fetch(`${restUrl}/peers`)).text()).trim().split('\n')
      const seen = lines.map((line) => JSON.parse(line)).map(({ id, error }) => (error ? `${id}: ${error}` : id))
      expect(seen.sort(), `peers seen by ${name}`).toEqual(ids)
    }
  })
}

/**
 * Checks that no election happens during `work`. A peer that briefly loses the leader may send pre-votes, which the
 * others reject; that does not count.
 */
export async function withoutElection(peers: readonly LabPeer[], work: () => Promise<unknown>): Promise<void> {
  const marks = peers.map(({ log }) => log.length)
  await work()
  const logged = peers.flatMap((peer, i) => {
    const lines = peer.log.slice(marks[i]).split('\n')
    return lines.filter((line) => line.includes('\traft\t')).map((line) => `${line} ${peer.name}`)
  })
  const elections = logged.filter((line) => /became (candidate|leader)/.test(line))
  expect(elections, logged.sort().join('\n')).toEqual([])
}

/**
 * Checks that three peers can form a cluster, share a file and keep working while the first peer is down. Then restarts
 * the first peer.
 */
export async function expectClusterToWork(network: Network, options: LabOptions, context: TestContext): Promise<void> {
  await using cluster = await LabCluster.create(options)
  const { peers } = cluster
  const [first, second, third] = await Promise.all([
    network.addPeer(cluster, 1),
    network.addPeer(cluster, 2),
    network.addPeer(cluster, 3),
  ])
  await network.degrade?.(cluster)

  await step(context, 'join', () => joinThrough(first, [second, third]))
  await step(context, 'see each other', () => seeEachOther(peers))
  await withoutElection(peers, async () => {
    let cid = ''
    await step(context, 'add', async () => {
      cid = await addText(second, 'file', randomText(network.bytes ?? 1_000))
    })
    await step(context, 'pin everywhere', () => pinnedEverywhere(second, cid, peers, 60_000))
    // With `local=true`, the IPFS nodes have to fetch the content from each other.
    await step(context, 'fetch from one', async () => {
      const only = await addText(third, 'file', randomText(1_000), '&local=true')
      await pinnedEverywhere(second, only, peers, 60_000)
    })
  })

  await first.kill()
  await step(context, 'write without the first', () => pin(third, cidOf('without the first')))
  first.start()
  await step(context, 'come back', () => first.ready())
  await seeEachOther(peers)
  for (const peer of peers) expect(peer.log, peer.name).not.toContain('peer ID mismatch')
}
