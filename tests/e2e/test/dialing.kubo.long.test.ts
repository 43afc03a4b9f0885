import { randomBytes } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, Kubo, kuboMissing, skipFor, TestAuthority } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import type { DhtServersSetup } from '../lab/dht-servers.ts'
import { IpfsNetwork, type KuboHost, provideFile, runOn } from '../lab/ipfs-network.ts'
import { labObstacle } from '../lab/namespace.ts'
import type { RouterSetup } from '../lab/router.ts'
import type { TlsProxySetup } from '../lab/tls-proxy.ts'
import { within } from '../src/checks.ts'
import { addText, pin, pinnedEverywhere } from '../src/pins.ts'
import { untilAllocatable } from '../src/uploads.ts'

const TIMEOUT_MS = 60_000
const STRANGER_CONNECTIONS_MAX = 128

describe('an embedded peer', skipFor((await labObstacle()) ?? (await kuboMissing())), () => {
  const authority = new TestAuthority()
  let folder: string
  let cluster: LabCluster
  let network: IpfsNetwork
  /** A Kubo behind NAT, which only its relay can reach. */
  let home: KuboHost

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dialing-'))
    await writeFile(join(folder, 'ca.pem'), authority.certificate)
    cluster = await LabCluster.create({ env: { SSL_CERT_FILE: join(folder, 'ca.pem') } })
    network = new IpfsNetwork(cluster.lab)
    await network.addKubo('dhtserver')
    home = await network.addKubo('dhtclient', { nat: 'kept' })
  })
  afterEach(async () => {
    const running = cluster.peers.filter((peer) => peer.running)
    for (const code of await Promise.all(running.map((peer) => peer.stop()))) expect(code).toBe(0)
  })
  afterAll(async () => {
    await network[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
    await rm(folder, { recursive: true })
  })

  async function embedded(settings: object, nat?: 'kept' | 'random'): Promise<LabPeer> {
    const address = network.nextAddress()
    const peer = await (nat ? cluster.addBehindNat(address, nat) : cluster.addPeer(address))
    const entries = Object.entries(settings).map(([key, value]) => [`ipfs_connector.embedded.${key}`, value])
    await peer.configure(Object.fromEntries(entries))
    await network.serveNames()
    peer.start()
    await peer.ready()
    await untilAllocatable([peer], 1)
    return peer
  }

  async function expectFetched(peer: LabPeer, { cid, text }: { cid: string; text: string }, query = '') {
    await pin(peer, cid, query)
    await pinnedEverywhere(peer, cid, [peer], TIMEOUT_MS)
    expect(await peer.ctlOk('cat', cid)).toBe(text)
  }

  it.each([
    ['that dials back', undefined],
    ['by punching a hole', 'kept'],
  ] as const)('pins from a provider behind a relay %s', async (_, nat) => {
    await expectFetched(await embedded(network.settings, nat), await provideFile(home.kubo))
  })

  it('pins from an origin behind a relay', async () => {
    const origin = (await home.kubo.swarmAddresses()).find((address) => /\/tcp\/.*circuit/.test(address))
    await expectFetched(await embedded({}), await provideFile(home.kubo), `?origins=${origin}`)
  })

  it('says that a provider is reachable only through a relay if no hole can be punched', async () => {
    const peer = await embedded(network.settings, 'random')
    const { cid } = await provideFile(home.kubo)
    await pin(peer, cid)
    await within(TIMEOUT_MS, [peer], async () => {
      expect(await peer.ctlOk('pin', 'explain', cid)).toMatch(/only through a relay.*hole punching has failed/s)
    })
  })

  it.each([
    ['/dnsaddr/secure.example.org', 'secure.example.org', 4002],
    ['/dns/gateway.example.org/https', 'gateway.example.org', 8080],
  ])('pins from a provider at %s', async (address, name, port) => {
    const { kubo, host, ip, id } = await network.addKubo('dhtclient')
    const file = await provideFile(kubo)
    await runOn<TlsProxySetup>(host, 'tls-proxy.ts', { ...authority.issue(name), port })
    await runOn<RouterSetup>(host, 'router.ts', {
      port: 80,
      provider: { ID: id, Addrs: [address] },
      cids: [file.cid],
      missMs: 0,
    })
    await network.serveNames({ [name]: ip, [`_dnsaddr.${name}`]: `dnsaddr=/dns4/${name}/tcp/443/wss/p2p/${id}` })
    await expectFetched(await embedded({ routers: [`http://${ip}`] }), file)
  })

  it('keeps serving a slow reader while its announcements open more connections than it keeps', async () => {
    const address = network.nextAddress()
    const setup = { ip: address.replace(/\/.*/, ''), count: 200 }
    const servers = await runOn<DhtServersSetup>(await cluster.lab.addHost(address), 'dht-servers.ts', setup)
    let dialed = 0
    servers.child.on('message', (count: number) => {
      dialed = count
    })
    const peer = await embedded({ network: 'public', bootstrap: [servers.reply] })
    const cid = await addText(peer, 'large', randomBytes(15_000_000).toString('hex'), '&chunker=size-1048576')
    // Without routing, the reader could not find the node again.
    const { enter } = (await cluster.lab.addHost(network.nextAddress())).namespace
    const reader = await Kubo.start({
      enter,
      config: { Internal: { Bitswap: { BroadcastControl: { Enable: false } } } },
    })
    cluster.kubos.push(reader)
    const node = JSON.parse(await peer.ctlOk('--enc', 'json', 'id')).ipfs.id
    await reader.ipfs('swarm', 'connect', `${peer.tcpAddress.replace(/\d+$/, '4001')}/p2p/${node}`)
    await peer.host.limitTo('1600kbit')
    await reader.ipfs('block', 'stat', `--timeout=${TIMEOUT_MS}ms`, cid)

    const announce = async () => {
      const before = dialed
      for (let i = 0; i < 60; i++) await addText(peer, `small${i}`, `small ${i}`)
      await eventually(() => expect(dialed - before).toBeGreaterThan(STRANGER_CONNECTIONS_MAX), {
        timeoutMs: TIMEOUT_MS,
      })
      await peer.host.limitTo('1gbit')
      return 'announced'
    }
    const [reading, announcing] = [reader.ipfs('pin', 'add', `--timeout=${2 * TIMEOUT_MS}ms`, cid), announce()]
    expect(await Promise.race([reading, announcing])).toBe('announced')
    expect(await reading).toContain('pinned')
  })
})
