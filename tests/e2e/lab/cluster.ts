import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kubo, NO_ROUTERS } from '@cluster/testkit'
import { CTL, type Programs } from '../src/command.ts'
import { Peer, type PeerSetup } from '../src/peer.ts'
import { quickInit } from '../src/quick-init.ts'
import { type Host, Lab } from './hosts.ts'

const REST = 9094
const CLUSTER = 9096
const SWARM = 4001

/** The address at which `init` expects Kubo. */
const KUBO = { kubo: '/ip4/127.0.0.1/tcp/5001' }

/** Disable mDNS, as on the internet, and log every raft election. */
const BASE_ENV = { CLUSTER_MDNSINTERVAL: '0s', IPFS_CLUSTER_LOG_LEVEL: 'info,raft:debug' }

/** A peer on its own host, with the default ports of `init`. */
export class LabPeer extends Peer {
  readonly host: Host

  constructor(host: Host, setup: PeerSetup) {
    super(setup)
    this.host = host
  }

  override get tcpAddress(): string {
    const [ip = ''] = this.host.addresses[0]?.split('/') ?? []
    const { cluster, announced = cluster } = this.setup.ports
    return `/${ip.includes(':') ? 'ip6' : 'ip4'}/${ip}/tcp/${announced}`
  }

  override get initEnv(): Record<string, string> {
    const { secret = '', name, ipfs } = this.setup
    return { CLUSTER_SECRET: secret, CLUSTER_PEERNAME: name, ...(ipfs === 'embedded' && NO_ROUTERS) }
  }

  /** Replaces this peer's configuration with one from a join token, and starts it. */
  async joinByToken(inviter: Peer): Promise<void> {
    const token = (await inviter.ctlOk('peers', 'invite')).trim().split(' ').at(-1) ?? ''
    await rm(this.setup.folder, { recursive: true })
    const { code, stderr } = await this.service(['init', '--join', token], { CLUSTER_PEERNAME: this.name })
    if (code !== 0) throw new Error(`${this.name} cannot join: ${stderr}`)
    this.start()
    await this.ready()
  }
}

export interface LabOptions {
  /** The IPFS node of each peer. Default: embedded. */
  readonly ipfs?: 'embedded' | 'kubo'
  /** Default: raft. */
  readonly consensus?: 'crdt'
  /** Environment variables of every peer. */
  readonly env?: Readonly<Record<string, string>>
  /** The executables to run, if the peers should run another release. */
  readonly programs?: Programs
}

/** A cluster in which each peer has its own host: `await using cluster = await LabCluster.create()`. */
export class LabCluster implements AsyncDisposable {
  readonly peers: LabPeer[] = []
  readonly lab: Lab
  /** The secret of the cluster. */
  readonly secret = randomBytes(32).toString('hex')
  /** The Kubos that the cluster has started. Their APIs are reachable only on their own hosts. */
  readonly kubos: Kubo[] = []
  readonly #options: LabOptions
  readonly #folder: string
  #count = 0

  private constructor(lab: Lab, folder: string, options: LabOptions) {
    this.lab = lab
    this.#folder = folder
    this.#options = options
  }

  static async create(options: LabOptions = {}): Promise<LabCluster> {
    return new LabCluster(await Lab.create(), await mkdtemp(join(tmpdir(), 'cluster-lab-')), options)
  }

  /** Creates a host with these addresses, in CIDR notation, and runs `init` on it. */
  async addPeer(...addresses: readonly string[]): Promise<LabPeer> {
    return this.#peerOn(this.lab.addHost(...addresses))
  }

  /**
   * Like `addPeer`, but runs the peer in a container whose ports are published at `address` on the container's host.
   */
  async addContained(address: string): Promise<LabPeer> {
    return this.#peerOn(
      this.lab.addContainer(
        address,
        [CLUSTER, SWARM].map((port) => [port, port]),
      ),
    )
  }

  /**
   * Like `addContained`, but the published port numbers differ from those inside the container. The peer and its IPFS
   * node announce the published ports.
   */
  async addAnnounced(address: string): Promise<LabPeer> {
    const [ip] = address.split('/')
    const at = (port: number) => `/ip4/${ip}/tcp/${port + 10_000}`
    const ports = [CLUSTER, SWARM].map((port) => [port + 10_000, port] as const)
    const peer = await this.#peerOn(this.lab.addContainer(address, ports), {
      announced: CLUSTER + 10_000,
      swarm: at(SWARM),
    })
    await peer.configure({
      'cluster.announce_multiaddress': [at(CLUSTER)],
      ...(!this.#hasKubo && { 'ipfs_connector.embedded.announce_multiaddress': [at(SWARM)] }),
    })
    return peer
  }

  /** Like `addPeer`, but the peer is behind a NAT at `address` and cannot accept connections. */
  async addBehindNat(address: string, ports: 'kept' | 'random'): Promise<LabPeer> {
    return this.#peerOn(this.lab.addBehindNat(address, ports))
  }

  /** Runs `init` on a host that already runs Kubo. */
  addBesideKubo(host: Host): Promise<LabPeer> {
    return this.#init(`peer${++this.#count}`, host, KUBO)
  }

  /** Runs `init` of Go's service on a host, and starts a Kubo there. */
  async addGo(service: string, adding: Promise<Host>): Promise<LabPeer> {
    const name = `go${++this.#count}`
    const host = await adding
    const { enter } = host.namespace
    this.kubos.push(await Kubo.start({ enter }))
    const ports = { cluster: CLUSTER, rest: await host.namespace.expose(REST), proxy: 0, pinsvc: 0, swarm: 0 }
    const setup = { name, folder: join(this.#folder, name), ports, secret: this.secret, ipfs: KUBO, enter }
    const peer = new LabPeer(host, { ...setup, env: { CLUSTER_MDNSINTERVAL: '0s' }, programs: { service, ctl: CTL } })
    this.peers.push(peer)
    const { code, stderr } = await peer.service(
      ['init', '--consensus', this.#options.consensus ?? 'raft'],
      peer.initEnv,
    )
    if (code !== 0) throw new Error(`init of ${name} exited with code ${code}: ${stderr}`)
    return peer
  }

  get #hasKubo(): boolean {
    return this.#options.ipfs === 'kubo'
  }

  async #peerOn(adding: Promise<Host>, advertised: { announced?: number; swarm?: string } = {}): Promise<LabPeer> {
    const name = `peer${++this.#count}`
    const host = await adding
    if (this.#hasKubo) this.kubos.push(await Kubo.start({ enter: host.namespace.enter, announce: advertised.swarm }))
    return this.#init(name, host, this.#hasKubo ? KUBO : 'embedded', advertised.announced)
  }

  async #init(name: string, host: Host, ipfs: PeerSetup['ipfs'], announced = CLUSTER): Promise<LabPeer> {
    const rest = await host.namespace.expose(REST)
    const ports = { cluster: CLUSTER, rest, proxy: 0, pinsvc: 0, swarm: 0, announced }
    const folder = join(this.#folder, name)
    const { enter } = host.namespace
    const env = { ...BASE_ENV, ...this.#options.env }
    const { consensus, programs } = this.#options
    const setup = { name, folder, ports, secret: this.secret, env, enter, consensus, programs }
    const peer = new LabPeer(host, { ...setup, ipfs })
    this.peers.push(peer)
    // Other variables or another release would change the files that `quickInit` copies.
    await (this.#options.env === undefined && programs === undefined ? quickInit(peer) : peer.init())
    return peer
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.peers.map((peer) => peer.kill()))
    await Promise.all(this.kubos.map((kubo) => kubo[Symbol.asyncDispose]()))
    await this.lab[Symbol.asyncDispose]()
    await rm(this.#folder, { recursive: true, force: true })
  }
}
