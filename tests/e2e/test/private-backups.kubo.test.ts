import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { untilAllocatable } from '../src/uploads.ts'

const NETWORK = 'ipfs_connector.embedded.network'
/** On loopback, Kubo's DHT is the one for the local network. */
const inDht = (Type: string) =>
  Kubo.start({
    config: {
      Routing: { Type, LoopbackAddressesOnLanDHT: true },
      Internal: { Bitswap: { BroadcastControl: { Enable: false } } },
      Provide: { DHT: { SweepEnabled: false } },
    },
  })

describe('with real Kubo nodes as strangers', skipFor(await kuboMissing()), () => {
  let server: Kubo
  /** It is merely connected, and knows the CID. */
  let neighbour: Kubo
  /** The node of the peers that use Kubo. */
  let own: Kubo
  let cluster: TestCluster

  beforeAll(async () => {
    ;[server, neighbour, own] = await Promise.all([inDht('dhtserver'), inDht('none'), inDht('dhtclient')])
    await connect(await own.swarmAddresses())
    cluster = await TestCluster.create()
  })
  afterAll(() => Promise.all([cluster, server, neighbour, own].map((each) => each[Symbol.asyncDispose]())))

  async function connect(addresses: readonly string[]): Promise<void> {
    const tcp = addresses.find((address) => /^\/ip4\/127\.0\.0\.1\/tcp\/\d+\/p2p/.test(address)) ?? ''
    await Promise.all([server, neighbour].map((kubo) => kubo.ipfs('swarm', 'connect', tcp)))
  }

  async function start(peer: Peer): Promise<Peer> {
    peer.start()
    await peer.ready()
    await untilAllocatable([peer], 1)
    await connect(JSON.parse(await peer.ctlOk('--enc', 'json', 'id')).ipfs.addresses)
    return peer
  }

  /** A folder whose only file has the returned CID. */
  async function documents(text: string): Promise<{ folder: string; cid: string }> {
    const folder = join(cluster.folder, text)
    await mkdir(folder)
    await writeFile(join(folder, 'diary'), text)
    return { folder, cid: await server.ipfs('add', '-Q', '--only-hash', '--cid-version=1', join(folder, 'diary')) }
  }

  const readBy = (kubo: Kubo, cid: string, timeout: string) => kubo.ipfs('cat', `--timeout=${timeout}`, cid)

  async function expectHidden(cid: string): Promise<void> {
    const reads = [server, neighbour].map((kubo) =>
      expect(readBy(kubo, cid, '2s')).rejects.toThrow('deadline exceeded'),
    )
    await Promise.all(reads)
    expect(await server.ipfs('routing', 'findprovs', cid)).toBe('')
  }

  async function expectRefused(peer: Peer, folder: string): Promise<void> {
    const { code, stdout } = await peer.ctl('save', folder)
    expect(stdout).toMatch(`strangers could read it from the IPFS node of ${peer.name}`)
    expect(code).toBe(2)
  }

  it('a cluster from plain init takes a backup only while that is allowed, and strangers then read it', async () => {
    const peer = await start(await cluster.addPeer({ ipfs: { kubo: own.api } }))
    const { folder, cid } = await documents('on-kubo')
    await expectRefused(peer, folder)
    await expectHidden(cid)
    await peer.ctlOk('public-backups', 'allow')
    const root = (await peer.ctlOk('save', folder)).trim()
    expect(await readBy(server, `${root}/diary`, '30s')).toBe('on-kubo')
    expect(await readBy(neighbour, cid, '30s')).toBe('on-kubo')
    await own.ipfs('routing', 'provide', cid)
    expect(await server.ipfs('routing', 'findprovs', cid)).toContain(await own.ipfs('id', '--format=<id>'))
    for (const _ of [1, 2]) await peer.ctlOk('public-backups', 'refuse')
    await expectRefused(peer, folder)
    await peer.stop()
  })

  it('an embedded node takes a backup only while it is private, and then keeps out Kubo and `public`', async () => {
    const peer = await cluster.addPeer()
    const { folder, cid } = await documents('embedded')
    await peer.configure({ [NETWORK]: 'public' })
    await expectRefused(await start(peer), folder)
    const added = (await peer.ctlOk('add', '-Q', '--wait', join((await documents('added')).folder, 'diary'))).trim()
    expect(await readBy(neighbour, added, '30s')).toBe('added')
    await peer.stop()

    await peer.configure({ [NETWORK]: undefined })
    await (await start(peer)).ctlOk('save', folder)
    const joiner = await cluster.addPeer({ ipfs: { kubo: own.api } })
    joiner.start({ args: ['--join', /--join (\S+)/.exec(await peer.ctlOk('peers', 'invite'))?.[1] ?? ''] })
    expect(await joiner.exited()).toBe(4)
    expect(joiner.log).toContain('the cluster is private or has backups')
    await expectHidden(cid)
    await peer.stop()

    await peer.configure({ [NETWORK]: 'public' })
    peer.start()
    expect(await peer.exited()).toBe(4)
    expect(peer.log).toContain('the IPFS node of this peer serves strangers')
  })
})
