import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect } from 'vitest'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { labObstacle, missingProgram } from '../lab/namespace.ts'
import { joinThrough, randomText, seeEachOther } from '../lab/networks.ts'
import { row, step } from '../lab/row.ts'
import { within } from '../src/checks.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'

const obstacle = (await labObstacle()) ?? (await missingProgram('iptables'))

type Three = readonly [relay: LabPeer, second: LabPeer, third: LabPeer]

const threePeers = (cluster: LabCluster, ports: 'kept' | 'random'): Promise<Three> =>
  Promise.all([
    cluster.addPeer('11.0.0.1/24'),
    cluster.addBehindNat('11.0.0.2/24', ports),
    cluster.addBehindNat('11.0.0.3/24', ports),
  ])

/** Uploads to the two peers behind NAT. With `local`, the second IPFS node has to fetch from the first. */
async function replicate(peers: Three, local: boolean): Promise<void> {
  const [relay, second, third] = peers
  const query = `&replication-min=2&replication-max=2&user-allocations=${second.id},${third.id}&local=${local}`
  const cid = await addText(second, 'file', randomText(3_000_000), query)
  await pinnedEverywhere(third, cid, peers, 45_000)
  expect(await third.ctlOk('status', '--local', cid)).toContain('PINNED')
  expect(await relay.ctlOk('status', '--local', cid)).toContain('REMOTE')
}

const healthy = (peers: Three) =>
  within(20_000, peers, async () => {
    for (const peer of peers.slice(1)) expect(await peer.ctlOk('health')).toMatch(/\bhealthy\b/i)
  })

async function expectNeeded(peers: Three): Promise<void> {
  const [relay, second] = peers
  await within(30_000, peers, async () => {
    for (const { restUrl } of peers)
      expect(await (await fetch(`${restUrl}/health/ready`)).json()).toMatchObject({
        quorum: { failure_tolerance: 0, needed_relays: [relay.id] },
      })
  })
  expect((await second.ctl('peers', 'check', relay.id)).code).not.toBe(0)
  expect((await second.ctl('peers', 'rm', relay.id)).stdout).toContain('only through its relay')
}

/** Follows docs/reference/networking.md#replacing-a-dead-relay. */
async function replaceRelay(cluster: LabCluster, [dead, second, third]: Three): Promise<Three> {
  const relay = await cluster.addPeer('11.0.0.4/24')
  await copyFile(join(second.setup.folder, 'service.json'), join(relay.setup.folder, 'service.json'))
  await relay.configure({ 'cluster.peername': relay.name })
  relay.start({ args: ['--bootstrap', second.address], env: { CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '10m' } })
  for (const peer of [second, third]) {
    await peer.configure({ 'cluster.peer_addresses': [relay.address] })
    await peer.stop()
    peer.start()
  }
  await Promise.all([relay, second, third].map((peer) => peer.ready(90_000)))
  await second.ctlOk('peers', 'rm', dead.id)
  return [relay, second, third]
}

describe('three peers, two of them behind separate NATs', () => {
  row(
    'join by token and replicate through the third, also after it restarts or is replaced',
    obstacle,
    async (context) => {
      await using cluster = await LabCluster.create()
      const peers = await threePeers(cluster, 'random')
      const [relay, ...hidden] = peers
      await step(context, 'join', async () => {
        relay.start()
        await relay.ready()
        await Promise.all(hidden.map((peer) => peer.joinByToken(relay)))
      })
      await step(context, 'see each other', () => seeEachOther(peers))
      await step(context, 'upload', () => replicate(peers, false))
      await step(context, 'fetch', () => replicate(peers, true))

      await step(context, 'relay is needed', async () => {
        await expectNeeded(peers)
        for (const peer of [relay, hidden[0]]) {
          const { stdout } = await peer.service(['doctor'])
          expect(stdout.match(/^WARN {2}peer:.*/gm)).toBeNull()
          expect(stdout).toContain(`${hidden[1].id} cannot be dialed from here`)
        }
        expect((await relay.service(['upgrade-check'])).stdout).toContain('only through this peer')
      })

      await relay.kill()
      relay.start()
      await step(context, 'restart', () => relay.ready().then(() => seeEachOther(peers)))
      await step(context, 'fetch again', () => replicate(peers, true))
      await within(60_000, peers, async () =>
        expect((await hidden[0].ctl('health')).stdout).toContain(`The quorum depends on the relay ${relay.name}`),
      )

      await relay.kill()
      await step(context, 'replace', async () => {
        const replaced = await replaceRelay(cluster, peers)
        await seeEachOther(replaced)
        await replicate(replaced, true)
      })
    },
  )

  row(
    'punch holes if the NATs keep source ports, and then need the third only to reconnect',
    obstacle,
    async (context) => {
      await using cluster = await LabCluster.create()
      const peers = await threePeers(cluster, 'kept')
      const [relay, second, third] = peers
      await joinThrough(relay, [second, third])
      await step(context, 'punch', () =>
        within(40_000, peers, async () => {
          const direct = second.log.match(/connected to \w+ directly/g)
          expect(direct, 'the cluster peers and their IPFS nodes').toHaveLength(2)
        }),
      )
      await step(context, 'relay is needed', () => expectNeeded(peers))
      await relay.kill()
      const cid = await addText(second, 'file', randomText(3_000_000), '&local=true')
      await within(30_000, peers, async () => expect(await third.ctlOk('status', '--local', cid)).toContain('PINNED'))
    },
  )

  row('replicate through the third with crdt', obstacle, async (context) => {
    await using cluster = await LabCluster.create({ consensus: 'crdt' })
    const peers = await threePeers(cluster, 'random')
    const [relay, ...hidden] = peers
    await joinThrough(relay, hidden)
    await step(context, 'see each other', () => seeEachOther(peers))
    await step(context, 'fetch', () => replicate(peers, true))
    await healthy(peers)
  })
})
