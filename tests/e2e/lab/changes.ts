import { setInterval } from 'node:timers/promises'
import type { TestContext } from 'vitest'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from '../src/pins.ts'
import { LabCluster, type LabOptions } from './cluster.ts'
import { randomText, seeEachOther, threeJoined } from './networks.ts'
import { step } from './row.ts'

/** A network event that affects hosts while their peers are running. */
export interface Change {
  readonly title: string
  readonly expectToSurvive: (options: LabOptions, context: TestContext) => Promise<void>
}

/**
 * Duration of a network outage. `pnpm lab` uses a full minute, after which TCP has backed off and retransmits only
 * rarely.
 */
const OUTAGE_MS = process.env.LAB_TIMES === undefined ? 20_000 : 60_000

/** Checks that a file added on one peer gets pinned on all. */
async function share(cluster: LabCluster, context: TestContext): Promise<void> {
  const [first] = cluster.peers
  if (first === undefined) throw new Error('the cluster has no peers')
  const cid = await addText(first, 'file', randomText(1_000))
  await step(context, 'pin everywhere', () => pinnedEverywhere(first, cid, cluster.peers, 60_000))
}

export const CHANGES: readonly Change[] = [
  {
    title: 'a leader whose packets are dropped for a while is back within seconds, with all writes',
    async expectToSurvive(options, context) {
      await using cluster = await LabCluster.create(options)
      const [first, second, third] = await threeJoined(cluster)
      const written: string[] = []
      await first.host.vanish()
      const end = performance.now() + OUTAGE_MS
      for await (const _ of setInterval(500)) {
        written.push(await addText(written.length % 2 === 0 ? second : third, 'file', randomText(1_000)))
        if (performance.now() > end) break
      }
      await first.host.reappear()
      await step(context, 'back', () => seeEachOther(cluster.peers))
      await step(context, 'write there', () => pin(first, cidOf('back')))
      await expectPins(first, written)
      await share(cluster, context)
    },
  },
  {
    title: 'peers find each other by hostname after all their addresses change',
    async expectToSurvive(options, context) {
      await using cluster = await LabCluster.create(options)
      const peers = await Promise.all([1, 2, 3].map((n) => cluster.addPeer(`10.0.0.${n}/24`)))
      const names = (net: string) => Object.fromEntries(peers.map(({ name }, i) => [`${name}.lab`, `${net}.${i + 1}`]))
      await cluster.lab.setNames(names('10.0.0'))
      const lines = peers.map(({ name, id }) => `/dns4/${name}.lab/tcp/9096/p2p/${id}`)
      for (const peer of peers) {
        await peer.configure({ 'cluster.peer_addresses': lines, 'consensus.raft.init_peerset': lines })
        peer.start()
      }
      await Promise.all(peers.map((peer) => peer.ready()))

      await Promise.all(peers.map(({ host }, i) => host.moveTo(`10.0.1.${i + 1}/24`)))
      await cluster.lab.setNames(names('10.0.1'))
      await step(context, 'back', () => seeEachOther(peers))
      await Promise.all(peers.map((peer) => pin(peer, cidOf(peer.name))))
      await share(cluster, context)
    },
  },
]
