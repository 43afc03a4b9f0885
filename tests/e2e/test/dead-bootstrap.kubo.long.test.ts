import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LabCluster } from '../lab/cluster.ts'
import { IpfsNetwork, provideFile } from '../lab/ipfs-network.ts'
import { labObstacle } from '../lab/namespace.ts'
import { within } from '../src/checks.ts'
import { pin, pinnedEverywhere } from '../src/pins.ts'
import { untilAllocatable } from '../src/uploads.ts'

const TIMEOUT_MS = 30_000
const EMBEDDED = 'ipfs_connector.embedded'

it(
  'a peer that has crashed pins through the DHT without its bootstrap peer, and doctor says what has answered',
  skipFor((await labObstacle()) ?? (await kuboMissing())),
  async () => {
    await using cluster = await LabCluster.create()
    await using network = new IpfsNetwork(cluster.lab)
    const first = await network.addKubo('dhtserver')
    const server = await network.addKubo('dhtserver')
    const provider = await network.addKubo('dhtclient')
    // Only the DHT knows providers: the router is a gateway of Kubo that answers 404 below this path.
    const router = `http://${first.ip}:8080/empty`
    const { bootstrap } = network.settings
    const peer = await cluster.addPeer(network.nextAddress())
    await peer.configure({ [`${EMBEDDED}.routers`]: [router], [`${EMBEDDED}.bootstrap`]: bootstrap })
    await network.serveNames()

    const start = async () => {
      peer.start()
      await peer.ready()
      await untilAllocatable([peer], 1)
    }
    /** Only a provider record leads to each file's node, since a restart forgets the providers of earlier pins. */
    const pinFile = async ({ cid, text }: Awaited<ReturnType<typeof provideFile>>) => {
      await pin(peer, cid)
      await pinnedEverywhere(peer, cid, [peer], TIMEOUT_MS)
      expect(await peer.ctlOk('cat', cid)).toBe(text)
    }
    const doctor = async () => {
      const { stdout } = await peer.service(['doctor'])
      const lines = stdout.match(/^\w+ {2}(routers|bootstrap): .*/gm) ?? []
      return lines.map((line) => line.replace(/\d{4}-[\d-]+T[\d:.]+Z/g, 'TIME'))
    }
    const remembered = async (): Promise<string[]> =>
      JSON.parse(await readFile(join(peer.setup.folder, 'ipfs', 'dht-peers.json'), 'utf8')).peers
    const files = [
      await provideFile(provider.kubo),
      await provideFile(provider.kubo),
      await provideFile(provider.kubo),
    ] as const

    await start()
    expect(await doctor()).toEqual([
      expect.stringContaining(`WARN  routers: no router is known to work: not asked since the peer started: ${router}`),
      `PASS  bootstrap: not asked since the peer started: ${bootstrap}`,
    ])
    expect(await peer.host.namespace.run('ip', '-4', 'neigh'), 'nobody was contacted').toBe('')

    await pinFile(files[0])
    expect(await doctor()).toEqual([
      expect.stringContaining(`WARN  routers: no router is known to work: ${router} has sent nothing but 404`),
      `PASS  bootstrap: DHT answered at TIME; ${bootstrap} answered at TIME`,
    ])
    await within(TIMEOUT_MS, [peer], async () =>
      expect(await remembered()).toEqual([`/ip4/${server.ip}/tcp/4001/p2p/${server.id}`]),
    )

    await first.kubo.kill()
    await peer.kill()
    await start()
    await pinFile(files[1])
    const [routers, peers] = await doctor()
    expect(routers).toMatch(/^WARN {2}routers: no router answers: \S+ failed at TIME \(.*ECONNREFUSED/)
    expect(peers).toMatch(
      /^WARN {2}bootstrap: no bootstrap peer answers.*: DHT answered at TIME; \S+ failed at TIME \(.*ECONNREFUSED.*Fix: .*dht-peers.json/,
    )

    // Apply that fix.
    await peer.stop()
    await peer.configure({ [`${EMBEDDED}.bootstrap`]: await remembered() })
    await start()
    await pinFile(files[2])
    expect((await doctor())[1]).toMatch(/^PASS {2}bootstrap: DHT answered at TIME; \S+ answered at TIME$/)
  },
)
