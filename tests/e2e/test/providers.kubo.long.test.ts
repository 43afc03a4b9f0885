import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { IpfsNetwork, type KuboHost, runOn } from '../lab/ipfs-network.ts'
import { labObstacle } from '../lab/namespace.ts'
import type { RouterSetup } from '../lab/router.ts'
import { within } from '../src/checks.ts'
import { cidOf, pin, pinnedEverywhere } from '../src/pins.ts'
import { untilAllocatable } from '../src/uploads.ts'

const TEST_TIMEOUT_MS = 400_000

describe('with one Kubo as the provider', skipFor((await labObstacle()) ?? (await kuboMissing())), () => {
  let cluster: LabCluster
  let network: IpfsNetwork
  let provider: KuboHost

  beforeEach(async () => {
    cluster = await LabCluster.create()
    network = new IpfsNetwork(cluster.lab)
    provider = await network.addKubo('dhtclient')
  })
  afterEach(async () => {
    await network[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  /** Starts a router that names one address of the provider, and returns its URL. */
  async function routerFor(cids: readonly string[], address: string): Promise<string> {
    const cidr = network.nextAddress()
    const Addrs = [`/ip4/${provider.ip}${address}`]
    const setup: RouterSetup = { port: 80, provider: { ID: provider.id, Addrs }, cids, missMs: 10_000 }
    await runOn(await cluster.lab.addHost(cidr), 'router.ts', setup)
    return `http://${cidr.replace(/\/.*/, '')}`
  }

  async function started(peer: LabPeer): Promise<LabPeer> {
    await network.serveNames()
    peer.start()
    await peer.ready()
    await untilAllocatable([peer], 1)
    return peer
  }

  async function embedded(router: string): Promise<LabPeer> {
    const peer = await cluster.addPeer(network.nextAddress())
    await peer.configure({ 'ipfs_connector.embedded.routers': [router] })
    return started(peer)
  }

  async function besideKubo(router: string): Promise<LabPeer> {
    const host = await cluster.lab.addHost(network.nextAddress())
    const config = { Routing: { Type: 'delegated', DelegatedRouters: [router] }, Provide: { Enabled: false } }
    cluster.kubos.push(await Kubo.start({ enter: host.namespace.enter, config }))
    return started(await cluster.addBesideKubo(host))
  }

  it('an embedded peer pins blocks of 1 MiB over HTTP on a line of 1.6 Mbit/s', {
    timeout: TEST_TIMEOUT_MS,
  }, async () => {
    const bytes = 16 << 20
    const file = join(provider.kubo.folder, 'large')
    await writeFile(file, randomBytes(bytes))
    const cid = await provider.kubo.ipfs('add', '--quieter', '--cid-version=1', '--chunker=size-1048576', file)
    const peer = await embedded(await routerFor([cid], '/tcp/8080/http'))
    await provider.host.limitTo('1600kbit')

    await pin(peer, cid)
    await pinnedEverywhere(peer, cid, [peer], TEST_TIMEOUT_MS / 2)
    const sent = /Sent (\d+) bytes/.exec(await provider.host.namespace.run('tc', '-s', 'qdisc', 'show', 'dev', 'eth0'))
    expect(Number(sent?.[1]) / bytes, 'no download was cut off and repeated').toBeLessThan(1.1)
  })

  it('dead CIDs delay an import at most twice as much as with Kubo', { timeout: TEST_TIMEOUT_MS }, async () => {
    const texts = Array.from({ length: 300 }, (_, i) => `file ${i}`)
    const live = texts.filter((_, i) => i % 5 > 0)
    const [folder, list] = [join(provider.kubo.folder, 'live'), join(provider.kubo.folder, 'list.txt')]
    await mkdir(folder)
    await Promise.all(live.map((text) => writeFile(join(folder, text), text)))
    await provider.kubo.ipfs('add', '--quieter', '--recursive', '--cid-version=1', folder)
    await writeFile(list, texts.map(cidOf).join('\n'))
    const router = await routerFor(live.map(cidOf), '/tcp/4001')

    const importOn = async (peer: LabPeer): Promise<number> => {
      const start = performance.now()
      await peer.ctlOk('pin', 'import', list)
      await within(TEST_TIMEOUT_MS / 2, [peer], async () => {
        const pinned = await (await fetch(`${peer.restUrl}/pins?filter=pinned`)).text()
        expect(pinned.trim().split('\n').length).toBe(live.length)
      })
      return performance.now() - start
    }
    const peers = await Promise.all([embedded(router), besideKubo(router)])
    const [embeddedMs = 0, kuboMs = 0] = await Promise.all(peers.map(importOn))
    expect(embeddedMs).toBeLessThan(2 * kuboMs)
  })
})
