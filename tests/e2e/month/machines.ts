import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, LAST_RELEASE } from '@cluster/testkit'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { IpfsNetwork } from '../lab/ipfs-network.ts'
import { type CommandResult, type Programs, runCommand } from '../src/command.ts'
import { releaseAt } from '../src/releases.ts'
import { untilAllocatable } from '../src/uploads.ts'
import { Laptop } from './laptop.ts'
import { type Neighbours, startNeighbours } from './neighbours.ts'
import type { Plan } from './plan.ts'
import { basic, bodyOf, PATIENCE, together } from './requests.ts'

export const HOUR_MS = 3_600_000
/** Short steps of the clock. Together they outlast a metric and its next check, and each is shorter than a ping's interval. */
const SHORT_STEPS = 5
const SHORT_STEP_MS = 11_000
/** Only catches hangs, even of a command that reads the disk image on a busy machine. */
const COMMAND_MS = 300_000
const ROUND_TRIP_MS = 80
export const REST_PORT = 9094
export const GATEWAY_PORT = 8090
const PORTS = { proxy: 9095, pinsvc: 9097, s3: 9099, gateway: GATEWAY_PORT }
const GATEWAY = {
  'api.gateway': { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${GATEWAY_PORT}`, serve: 'published' },
}
/** docs/operations/s3.md#turn-it-on */
const S3 = { 'api.s3': { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${PORTS.s3}` } }
const PASSWORD = 'a long password'
export const INCOMPLETE_CODE = 6

/** The account that has the backups. */
export const OWNER = 'alice'
export const OTHER = 'bob'
type Account = typeof OWNER | typeof OTHER
export type Login = Account | 'operator'

type Ports = Readonly<Record<keyof typeof PORTS | 'rest', number>>

export interface CtlOptions {
  /** Default: the operator. */
  readonly as?: Login
  /** Default: the user's home directory. */
  readonly home?: string
  readonly stdin?: string
}

export interface NewRelease extends Programs {
  /** The environment of both programs. */
  readonly env: Readonly<Record<string, string>>
}

interface Parts {
  readonly cluster: LabCluster
  readonly spare: LabPeer
  readonly home: string
  readonly laptop: Laptop
  readonly neighbours: Neighbours
  readonly ports: ReadonlyMap<LabPeer, Ports>
  readonly lastRelease: Programs
  readonly newRelease: NewRelease
  readonly aheadMs: number
}

export interface Memory {
  /** The heap and the buffers that survive a full collection, without compiled code, which grows for weeks. */
  readonly liveBytes: number
  readonly residentBytes: number
}

export function outputOf(command: readonly string[], peer: LabPeer, result: CommandResult, expectedCode = 0): string {
  const { code, stdout, stderr } = result
  if (code !== expectedCode)
    throw new Error(`\`${command.join(' ')}\` on ${peer.name} exited with ${code}: ${stdout}${stderr}`)
  return stdout.trim()
}

async function expose({ host, setup }: LabPeer): Promise<Ports> {
  const ports = { ...PORTS, rest: setup.ports.rest }
  for (const name of ['proxy', 'pinsvc', 's3', 'gateway'] as const)
    ports[name] = await host.namespace.expose(PORTS[name])
  return ports
}

/** Three peers with the settings of `init`, a user, a gateway and S3, their clock, and the machines beside them. */
export class Machines {
  readonly members: LabPeer[]
  /** The user's home directory. */
  readonly home: string
  readonly laptop: Laptop
  readonly neighbours: Neighbours
  readonly cluster: LabCluster
  /** The machine that replaces a dead one. */
  readonly #spare: LabPeer
  readonly #ports: ReadonlyMap<LabPeer, Ports>
  readonly #newRelease: NewRelease
  readonly #tokens = new Map<Account, string>()
  readonly #nodeIds = new Map<LabPeer, string>()
  #ctl: string
  #aheadMs: number
  /** The peers that have run since time last passed. */
  #present: readonly LabPeer[] = []

  private constructor({ cluster, spare, home, laptop, neighbours, ports, lastRelease, newRelease, aheadMs }: Parts) {
    this.cluster = cluster
    this.members = cluster.peers.filter((peer) => peer !== spare)
    this.#spare = spare
    this.home = home
    this.laptop = laptop
    this.neighbours = neighbours
    this.#ports = ports
    this.#ctl = lastRelease.ctl
    this.#newRelease = newRelease
    this.#aheadMs = aheadMs
  }

  /** Sets the machines up with the last release. */
  static async create(plan: Plan, resources: AsyncDisposableStack, newRelease: NewRelease): Promise<Machines> {
    const lastRelease = await releaseAt(LAST_RELEASE)
    const home = await mkdtemp(join(tmpdir(), 'cluster-month-'))
    resources.defer(() => rm(home, { recursive: true, force: true }))
    const aheadMs = plan.startMs - Date.now()
    await writeFile(join(home, 'clock'), `${aheadMs}`)
    const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import=${new URL('inside-peer.ts', import.meta.url)}`
    const env = { ...newRelease.env, NODE_OPTIONS, MONTH_CLOCK: join(home, 'clock') }
    const cluster = resources.use(await LabCluster.create({ programs: lastRelease, env }))
    const network = resources.use(new IpfsNetwork(cluster.lab))
    const neighbours = await startNeighbours(cluster.lab, network, resources)
    const add = () => cluster.addPeer(network.nextAddress())
    const [first, , , spare] = [await add(), await add(), await add(), await add()]
    await network.serveNames()
    const { far, replaced } = plan
    const slow = cluster.peers.filter((peer, index) => index === far || (peer === spare && replaced === far))
    const hosts = slow.map(({ host }) => host)
    await cluster.lab.addLatency(ROUND_TRIP_MS, 0, hosts)
    const ports = new Map<LabPeer, Ports>()
    for (const peer of cluster.peers) {
      ports.set(peer, await expose(peer))
      peer.setup.headers = { authorization: basic('operator', PASSWORD) }
    }
    const { routers, bootstrap } = network.settings
    await first.configure({
      'api.restapi.basic_auth_credentials': { operator: PASSWORD },
      'cluster.require_credentials': true,
      'ipfs_connector.embedded.routers': routers,
      'ipfs_connector.embedded.bootstrap': bootstrap,
    })
    const laptop = await Laptop.create(home, join(home, 'Documents'), resources)
    return new Machines({ cluster, spare, home, laptop, neighbours, ports, lastRelease, newRelease, aheadMs })
  }

  get documents(): string {
    return join(this.home, 'Documents')
  }

  /** The peer that is never off. */
  get steady(): LabPeer {
    return this.member(0)
  }

  get running(): readonly LabPeer[] {
    return this.members.filter(({ running }) => running)
  }

  get nowMs(): number {
    return Date.now() + this.#aheadMs
  }

  member(index: number): LabPeer {
    const peer = this.members[index]
    if (peer === undefined) throw new RangeError(`there is no machine ${index}`)
    return peer
  }

  portsOf(peer: LabPeer): Ports {
    const ports = this.#ports.get(peer)
    if (ports === undefined) throw new RangeError(`${peer.name} is no machine of the month`)
    return ports
  }

  tokenOf(account: Account): string {
    const token = this.#tokens.get(account)
    if (token === undefined) throw new RangeError(`${account} has no token yet`)
    return token
  }

  headersOf(login: Login): { readonly authorization: string } {
    return { authorization: login === 'operator' ? basic(login, PASSWORD) : `Bearer ${this.tokenOf(login)}` }
  }

  /** Where the IPFS nodes of the running peers listen. */
  swarmAddresses(): Promise<readonly string[]> {
    const addressOf = async (peer: LabPeer) => {
      const ask = () => bodyOf({ port: this.portsOf(peer).rest, path: '/id', headers: this.headersOf('operator') })
      const id = this.#nodeIds.get(peer) ?? JSON.parse(`${await ask()}`).ipfs.id
      this.#nodeIds.set(peer, id)
      return `${peer.tcpAddress.replace(/\d+$/, '4001')}/p2p/${id}`
    }
    return Promise.all(this.running.map(addressOf))
  }

  /** Runs ctl in a home directory, which also has its cache of files. Only `save` sees the laptop's mounts. */
  tryCtl(peer: LabPeer, args: readonly string[], options: CtlOptions = {}): Promise<CommandResult> {
    const { as = 'operator', home = this.home, stdin = '' } = options
    const clock = encodeURIComponent(`const { now } = Date; Date.now = () => now() + ${this.#aheadMs}`)
    const env = {
      ...this.#newRelease.env,
      ...(as === 'operator' ? { CLUSTER_CREDENTIALS: `${as}:${PASSWORD}` } : { IPFS_CLUSTER_TOKEN: this.tokenOf(as) }),
      HOME: home,
      XDG_CACHE_HOME: join(home, '.cache'),
      IPFS_CLUSTER_HOST: peer.restUrl,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,${clock}`,
    }
    const enter = args[0] === 'save' ? this.laptop.enter : []
    return runCommand(this.#ctl, args, { env, cwd: home, enter, stdin, timeoutMs: COMMAND_MS })
  }

  async ctl(peer: LabPeer, ...args: readonly string[]): Promise<string> {
    return outputOf(args, peer, await this.tryCtl(peer, args))
  }

  /** docs/operations/starting.md and docs/operations/accounts.md */
  async found(): Promise<void> {
    await this.#configure(this.steady)
    await this.start(this.steady)
    for (const peer of this.members.slice(1)) await this.#join(peer)
    // Peers learn each other's names from pings, and a machine may be switched off within seconds.
    for (const peer of this.members)
      await eventually(async () => {
        const pings = await this.ctl(peer, 'health', 'metrics', 'ping')
        const silent = this.members.find(({ name }) => !pings.includes(name))
        if (silent !== undefined) throw new Error(`${peer.name} has no ping of ${silent.name}: ${pings}`)
      }, PATIENCE)
    for (const account of [OWNER, OTHER] as const) {
      await this.ctl(this.steady, 'accounts', 'create', account, '--max-bytes', '10GB')
      this.#tokens.set(account, await this.ctl(this.steady, 'tokens', 'create', account))
    }
  }

  async start(peer: LabPeer): Promise<void> {
    this.#present = [...this.#present, peer]
    peer.start()
    await peer.ready(PATIENCE.timeoutMs)
  }

  async stop(peer: LabPeer): Promise<void> {
    const code = await peer.stop()
    if (code !== 0) throw new Error(`${peer.name} stopped with the exit code ${code}`)
  }

  /** Backs the pinset up, checks each peer, and upgrades ctl. The changelog asks nothing more of this cluster. */
  async prepareUpgrade(): Promise<void> {
    await this.ctl(this.steady, 'backup', 'pins.backup')
    for (const peer of this.members) {
      peer.setup.programs = this.#newRelease
      await this.#service(peer, 'upgrade-check')
    }
    this.#ctl = this.#newRelease.ctl
  }

  async upgrade(peer: LabPeer): Promise<void> {
    await this.#service(peer, 'upgrade-check')
    await this.stop(peer)
    peer.start()
    await this.#service(peer, 'status', '--wait', '5m')
  }

  /** docs/operations/dead-machine.md */
  async replace(index: number): Promise<void> {
    const dead = this.member(index)
    await dead.host.vanish()
    await dead.kill()
    await this.passHours(1)
    await this.ctl(this.steady, 'peers', 'rm', dead.name)
    this.members[index] = this.#spare
    this.#spare.setup.programs = this.#newRelease
    await this.#join(this.#spare)
    await eventually(() => this.ctl(this.steady, 'verify'), PATIENCE)
    await this.ctl(this.steady, 'verify', '--full')
  }

  async passHours(hours: number): Promise<void> {
    const end = this.#aheadMs + hours * HOUR_MS
    // After a long step, a peer assumes that it was suspended, and prolongs the metrics that were still valid.
    // So if a peer has gone off, short steps first let its metrics expire.
    if (this.#present.some(({ running }) => !running))
      for (let n = 0; n < SHORT_STEPS; n++) await this.#moveClock(this.#aheadMs + SHORT_STEP_MS)
    await this.#moveClock(end)
    this.#present = this.running
    await together(untilAllocatable(this.running, this.running.length), this.#untilTokensWork())
  }

  /** After a step of the clock, a follower accepts no token until it has heard from the leader. */
  async #untilTokensWork(): Promise<void> {
    const headers = this.headersOf(OWNER)
    for (const peer of this.running)
      await eventually(() => bodyOf({ port: this.portsOf(peer).rest, path: '/account', headers }), PATIENCE)
  }

  async #moveClock(aheadMs: number): Promise<void> {
    this.#aheadMs = aheadMs
    const file = join(this.home, 'clock')
    await writeFile(`${file}.new`, `${aheadMs}`)
    await rename(`${file}.new`, file)
    await Promise.all(this.running.map((peer) => this.#ask(peer, 'SIGUSR2')))
  }

  /** The memory of a peer after a full garbage collection. */
  async memoryOf(peer: LabPeer): Promise<Memory> {
    return JSON.parse(await this.#ask(peer, 'SIGURG'))
  }

  /** Sends a signal to `inside-peer.ts`, and returns its answer. */
  #ask(peer: LabPeer, signal: NodeJS.Signals): Promise<string> {
    const mark = peer.log.length
    peer.signal(signal)
    const answer = () => {
      const text = /^month: (.*)\n/m.exec(peer.log.slice(mark))?.[1]
      if (text === undefined) throw new Error(`${peer.name} has not answered ${signal}`)
      return text
    }
    return eventually(answer, { ...PATIENCE, intervalMs: 20 })
  }

  async #join(peer: LabPeer): Promise<void> {
    const token = (await this.ctl(this.steady, 'peers', 'invite')).split(' ').at(-1) ?? ''
    await rm(peer.setup.folder, { recursive: true })
    await this.#service(peer, 'init', '--join', token)
    await this.#configure(peer)
    await this.start(peer)
  }

  /** The settings that a join does not copy. */
  #configure(peer: LabPeer): Promise<void> {
    const peering = { 'ipfs_connector.embedded.peering': [this.neighbours.ownAddress] }
    return peer.configure({ ...GATEWAY, ...S3, ...peering })
  }

  async #service(peer: LabPeer, ...args: readonly string[]): Promise<void> {
    outputOf(args, peer, await peer.service(args, { CLUSTER_PEERNAME: peer.name }))
  }
}
