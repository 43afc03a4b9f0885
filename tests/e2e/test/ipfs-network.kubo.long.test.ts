import { kuboMissing, skipFor } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { IpfsNetwork, type KuboHost, provideFile } from '../lab/ipfs-network.ts'
import { labObstacle } from '../lab/namespace.ts'
import { within } from '../src/checks.ts'
import { addText, pin, pinnedEverywhere } from '../src/pins.ts'
import { untilAllocatable } from '../src/uploads.ts'

const TIMEOUT_MS = 20_000

describe('in a network of Kubo nodes', skipFor((await labObstacle()) ?? (await kuboMissing())), () => {
  let cluster: LabCluster
  let network: IpfsNetwork
  let router: KuboHost
  let server: KuboHost
  /** A client of the DHT: only a provider record leads to it. */
  let stranger: KuboHost

  beforeAll(async () => {
    cluster = await LabCluster.create()
    network = new IpfsNetwork(cluster.lab)
    router = await network.addKubo('dhtserver')
    server = await network.addKubo('dhtserver')
    stranger = await network.addKubo('dhtclient')
  })
  afterEach(async () => {
    const running = cluster.peers.filter((peer) => peer.running)
    for (const code of await Promise.all(running.map((peer) => peer.stop()))) expect(code).toBe(0)
  })
  afterAll(async () => {
    await network[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  /** Starts a peer as a new cluster. */
  async function start(peer: LabPeer): Promise<LabPeer> {
    await peer.configure({ 'cluster.ipns_follow_interval': '1s' })
    await network.serveNames()
    peer.start()
    await peer.ready()
    await untilAllocatable([peer], 1)
    return peer
  }

  async function embedded(settings: object): Promise<LabPeer> {
    const peer = await cluster.addPeer(network.nextAddress())
    const all = Object.entries({ ...network.settings, ...settings })
    await peer.configure(Object.fromEntries(all.map(([key, value]) => [`ipfs_connector.embedded.${key}`, value])))
    return start(peer)
  }

  const nodeOf = async (peer: LabPeer): Promise<string> => JSON.parse(await peer.ctlOk('--enc', 'json', 'id')).ipfs.id

  /** The addresses to which a peer's host has sent any packet. */
  const contactsOf = async ({ host }: LabPeer) => (await host.namespace.run('ip', '-4', 'neigh')).match(/^\S+/gm) ?? []

  it.each([
    ['the DHT', { routers: [] }],
    ['a delegated router', { bootstrap: [] }],
  ])('a new cluster contacts nobody until it finds pinned content through %s', async (_, settings) => {
    const first = await embedded(settings)
    const second = await cluster.addPeer(network.nextAddress())
    await network.serveNames()
    await second.joinByToken(first)
    const peers = [first, second]
    await untilAllocatable([first], 2)
    await pinnedEverywhere(first, await addText(first, 'upload', first.name, '&local=true'), peers, TIMEOUT_MS)
    const { cid, text } = await provideFile(stranger.kubo)
    for (const peer of peers) expect(await contactsOf(peer), 'only the other peer').toHaveLength(1)

    await pin(first, cid)
    await pinnedEverywhere(first, cid, peers, TIMEOUT_MS)
    expect(await second.ctlOk('cat', cid)).toBe(text)
  })

  it('Kubo finds and reads an upload of a public cluster', async () => {
    const peer = await embedded({ network: 'public' })
    const node = await nodeOf(peer)
    const cid = await addText(peer, 'upload', 'for everyone', '&chunker=size-4')
    await within(TIMEOUT_MS, [peer], async () => {
      expect(await stranger.kubo.ipfs('routing', 'findprovs', '--num-providers=1', cid)).toBe(node)
    })
    expect(await stranger.kubo.ipfs('cat', `--timeout=${TIMEOUT_MS}ms`, cid)).toBe('for everyone')
  })

  it('a connected Kubo gets no block from a private cluster, unless it is listed', async () => {
    const listed = `/ip4/${server.ip}/tcp/4001/p2p/${server.id}`
    const peer = await embedded({ network: 'private', peering: [listed] })
    const node = await nodeOf(peer)
    const cid = await addText(peer, 'upload', 'for members')
    await pin(peer, (await provideFile(stranger.kubo)).cid)
    const address = `${peer.tcpAddress.replace(/\d+$/, '4001')}/p2p/${node}`
    for (const { kubo } of [stranger, server]) await kubo.ipfs('swarm', 'connect', address)

    await expect(stranger.kubo.ipfs('cat', '--timeout=3s', cid)).rejects.toThrow('context deadline exceeded')
    expect(await stranger.kubo.ipfs('swarm', 'peers')).toContain(node)
    expect(await server.kubo.ipfs('cat', `--timeout=${TIMEOUT_MS}ms`, cid)).toBe('for members')
    expect(await contactsOf(peer)).not.toContain(router.ip)
  })

  it.each([
    ['an embedded node and the DHT', () => embedded({ routers: [] })],
    ['an embedded node and a delegated router', () => embedded({ bootstrap: [] })],
    ['Kubo', async () => start(await cluster.addBesideKubo(server.host))],
  ])('pins follow an IPNS name and a DNSLink to their new versions, with %s', async (_, create) => {
    const peer = await create()
    const key = await stranger.kubo.ipfs('key', 'gen', peer.name)
    const domain = `${peer.name}.example.org`
    const publish = async () => {
      const [ipns, dnslink] = [await provideFile(stranger.kubo), await provideFile(stranger.kubo)]
      await stranger.kubo.ipfs('name', 'publish', `--key=${peer.name}`, '--ttl=1s', ipns.cid)
      await network.serveNames({ [`_dnslink.${domain}`]: `dnslink=/ipfs/${dnslink.cid}` })
      return { ipns, dnslink }
    }
    const expectVersions = async (versions: Awaited<ReturnType<typeof publish>>) => {
      for (const [name, { cid, text }] of Object.entries(versions)) {
        await pinnedEverywhere(peer, cid, [peer], TIMEOUT_MS)
        await within(TIMEOUT_MS, [peer], async () => expect(await peer.ctlOk('cat', name)).toBe(text))
      }
    }

    const initial = await publish()
    await peer.ctlOk('pin', 'set', 'ipns', `/ipns/${key}`, '--follow')
    await peer.ctlOk('pin', 'set', 'dnslink', `/ipns/${domain}`, '--follow')
    await expectVersions(initial)
    await expectVersions(await publish())
  })
})
