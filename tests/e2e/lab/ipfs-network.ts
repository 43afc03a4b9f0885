import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually, Kubo } from '@cluster/testkit'
import type { Host, Lab } from './hosts.ts'

export interface KuboHost {
  readonly kubo: Kubo
  readonly host: Host
  readonly ip: string
  readonly id: string
}

/** The WebSocket listener is for a TLS proxy on the same host. */
const SWARM = ['/ip4/0.0.0.0/tcp/4001', '/ip4/0.0.0.0/udp/4001/quic-v1', '/ip4/127.0.0.1/tcp/4002/ws']

const addressOf = ({ ip, id }: KuboHost): string => `/ip4/${ip}/tcp/4001/p2p/${id}`

/** A small IPFS network of real Kubo nodes, in a lab. */
export class IpfsNetwork implements AsyncDisposable {
  readonly #lab: Lab
  readonly #servers: KuboHost[] = []
  readonly #kubos: Kubo[] = []
  readonly #names: Record<string, string> = {}
  #count = 0

  constructor(lab: Lab) {
    this.#lab = lab
  }

  /** The settings with which an embedded node uses this network. They have DNS names, as the defaults do. */
  get settings(): { routers: string[]; bootstrap: string[] } {
    return {
      routers: ['http://router.example.org:8080'],
      bootstrap: [`/dnsaddr/bootstrap.example.org/p2p/${this.#servers[0]?.id}`],
    }
  }

  /** An address for a new host. Kubo's DHT accepts only public addresses, and only a few from each /16. */
  nextAddress(): string {
    return `11.${++this.#count}.0.1/8`
  }

  /** Adds DNS records, and serves all records on the hosts that exist by now. */
  serveNames(names: Readonly<Record<string, string>> = {}): Promise<void> {
    return this.#lab.setNames(Object.assign(this.#names, names))
  }

  /**
   * Starts a node. The first is the bootstrap peer, the router and the relay. A walk of the DHT never connects to a
   * client. A node behind NAT announces only relay addresses.
   */
  async addKubo(role: 'dhtserver' | 'dhtclient', { nat }: { nat?: 'kept' | 'random' } = {}): Promise<KuboHost> {
    const address = this.nextAddress()
    const host = await (nat ? this.#lab.addBehindNat(address, nat) : this.#lab.addHost(address))
    const relays = this.#servers.slice(0, 1).map(addressOf)
    await this.serveNames()
    const kubo = await Kubo.start({
      enter: host.namespace.enter,
      config: {
        Routing: { Type: role },
        Addresses: { Gateway: '/ip4/0.0.0.0/tcp/8080', Swarm: SWARM },
        Gateway: { ExposeRoutingAPI: true },
        // Ask every connected node for blocks, so that a node which sends none has refused.
        Internal: {
          Bitswap: { BroadcastControl: { Enable: false } },
          Libp2pForceReachability: nat ? 'private' : 'public',
        },
        ...(nat && { Swarm: { RelayClient: { StaticRelays: relays } } }),
        // Without the sweep, `routing provide` returns only when the record is stored.
        Provide: { Strategy: 'roots', DHT: { SweepEnabled: false } },
      },
    })
    this.#kubos.push(kubo)
    const node = { kubo, host, ip: address.replace(/\/.*/, ''), id: await kubo.ipfs('id', '--format=<id>') }
    if (this.#servers.length === 0) {
      const bootstrap = `dnsaddr=${addressOf(node)}`
      await this.serveNames({ '_dnsaddr.bootstrap.example.org': bootstrap, 'router.example.org': node.ip })
    } else {
      await kubo.ipfs('swarm', 'connect', ...this.#servers.map(addressOf))
      const knowsServers = async () => {
        const table = await kubo.ipfs('stats', 'dht', 'wan')
        return this.#servers.every(({ id }) => table.includes(id))
      }
      await eventually(knowsServers, { timeoutMs: 60_000 })
    }
    if (nat)
      await eventually(async () => `${await kubo.swarmAddresses()}`.includes('p2p-circuit'), { timeoutMs: 60_000 })
    if (role === 'dhtserver') this.#servers.push(node)
    return node
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#kubos.map((kubo) => kubo[Symbol.asyncDispose]()))
  }
}

/** Runs a script of this folder on a host, sends it `setup`, and waits for its first message. */
export async function runOn<Setup extends object>({ namespace }: Host, script: string, setup: Setup) {
  const [execPath, ...enter] = namespace.enter
  const child = fork(join(import.meta.dirname, script), { execPath, execArgv: [...enter, process.execPath] })
  child.send(setup)
  const [reply] = await once(child, 'message')
  return { child, reply: String(reply) }
}

/** Adds a new file of several blocks to a node, and announces only its root. */
export async function provideFile(
  kubo: Kubo,
  text = randomBytes(2000).toString('hex'),
): Promise<{ cid: string; text: string }> {
  const file = join(kubo.folder, text.slice(0, 16))
  await writeFile(file, text)
  const cid = await kubo.ipfs('add', '--quieter', '--cid-version=1', '--chunker=size-1000', file)
  await kubo.ipfs('routing', 'provide', cid)
  return { cid, text }
}
