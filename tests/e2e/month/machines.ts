import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, type Kubo } from '@cluster/testkit'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { IpfsNetwork } from '../lab/ipfs-network.ts'
import { type CommandResult, type Programs, runCommand } from '../src/command.ts'
import { LAST_RELEASE, releaseAt } from '../src/releases.ts'
import { untilAllocatable } from '../src/uploads.ts'
import type { Plan } from './plan.ts'

export const HOUR_MS = 3_600_000
/** Only catches hangs. */
export const PATIENCE = { timeoutMs: 90_000, intervalMs: 250 }
/** Together they outlast a metric and its next check, and each is shorter than the interval of the pings. */
const SHORT_STEPS = 5
const SHORT_STEP_MS = 11_000
const ROUND_TRIP_MS = 80
export const GATEWAY_PORT = 8090
const GATEWAY = {
  'api.gateway': { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${GATEWAY_PORT}`, serve: 'published' },
}

export interface Memory {
  /** The heap and the buffers that survive a full collection, without compiled code, which grows for weeks. */
  readonly liveBytes: number
  readonly residentBytes: number
}

export function outputOf(command: readonly string[], peer: LabPeer, { code, stdout, stderr }: CommandResult): string {
  if (code !== 0) throw new Error(`\`${command.join(' ')}\` on ${peer.name} exited with ${code}: ${stdout}${stderr}`)
  return stdout.trim()
}

/** Three peers with the settings of `init` and a gateway, their clock, and a small IPFS network beside them. */
export class Machines {
  readonly members: LabPeer[]
  /** The user's home directory. */
  readonly home: string
  /** A node of the network, which is no member. */
  readonly stranger: Kubo
  readonly cluster: LabCluster
  /** The machine in the cupboard. */
  readonly #spare: LabPeer
  readonly #newRelease: Programs | undefined
  #aheadMs = 0
  /** The peers that have run since time last passed. */
  #present: readonly LabPeer[] = []

  private constructor(cluster: LabCluster, spare: LabPeer, home: string, stranger: Kubo, newRelease?: Programs) {
    this.cluster = cluster
    this.members = cluster.peers.filter((peer) => peer !== spare)
    this.#spare = spare
    this.home = home
    this.stranger = stranger
    this.#newRelease = newRelease
  }

  /** Sets the machines up with the last release. `newRelease` defaults to the built programs. */
  static async create(
    { far, replaced }: Plan,
    resources: AsyncDisposableStack,
    { newRelease, env }: { newRelease?: Programs; env?: Record<string, string> },
  ): Promise<Machines> {
    const home = await mkdtemp(join(tmpdir(), 'cluster-month-'))
    resources.defer(() => rm(home, { recursive: true, force: true }))
    await writeFile(join(home, 'clock'), '0')
    const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import=${new URL('inside-peer.ts', import.meta.url)}`
    const cluster = resources.use(
      await LabCluster.create({
        programs: await releaseAt(LAST_RELEASE),
        env: { ...env, NODE_OPTIONS, MONTH_CLOCK: join(home, 'clock') },
      }),
    )
    const network = resources.use(new IpfsNetwork(cluster.lab))
    await network.addKubo('dhtserver')
    const { kubo } = await network.addKubo('dhtclient')
    const add = () => cluster.addPeer(network.nextAddress())
    const [first, , , spare] = [await add(), await add(), await add(), await add()]
    await network.serveNames()
    const slow = cluster.peers.filter((peer, index) => index === far || (peer === spare && replaced === far))
    const hosts = slow.map(({ host }) => host)
    await cluster.lab.addLatency(ROUND_TRIP_MS, 0, hosts)
    const { routers, bootstrap } = network.settings
    await first.configure({
      ...GATEWAY,
      'ipfs_connector.embedded.routers': routers,
      'ipfs_connector.embedded.bootstrap': bootstrap,
    })
    return new Machines(cluster, spare, home, kubo, newRelease)
  }

  /** The peer that is never off. */
  get steady(): LabPeer {
    return this.member(0)
  }

  get running(): readonly LabPeer[] {
    return this.members.filter(({ running }) => running)
  }

  get aheadMs(): number {
    return this.#aheadMs
  }

  member(index: number): LabPeer {
    const peer = this.members[index]
    if (peer === undefined) throw new RangeError(`there is no machine ${index}`)
    return peer
  }

  /** Runs the ctl of the peer's release in the home directory, which also has its cache of files. */
  tryCtl(peer: LabPeer, args: readonly string[], stdin = ''): Promise<CommandResult> {
    const clock = encodeURIComponent(`const { now } = Date; Date.now = () => now() + ${this.#aheadMs}`)
    const env = {
      HOME: this.home,
      XDG_CACHE_HOME: join(this.home, '.cache'),
      IPFS_CLUSTER_HOST: peer.restUrl,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,${clock}`,
    }
    return runCommand(peer.programs.ctl, args, { env, cwd: this.home, stdin, timeoutMs: PATIENCE.timeoutMs })
  }

  isUpgraded(peer: LabPeer): boolean {
    return peer.setup.programs === this.#newRelease
  }

  async ctl(peer: LabPeer, ...args: readonly string[]): Promise<string> {
    return outputOf(args, peer, await this.tryCtl(peer, args))
  }

  /** docs/operations/starting.md */
  async found(): Promise<void> {
    await this.start(this.steady)
    for (const peer of this.members.slice(1)) await this.#join(peer)
    // Peers learn each other's names from pings, and a machine may be switched off within seconds.
    for (const peer of this.members)
      await eventually(async () => {
        const pings = await this.ctl(peer, 'health', 'metrics', 'ping')
        const silent = this.members.find(({ name }) => !pings.includes(name))
        if (silent !== undefined) throw new Error(`${peer.name} has no ping of ${silent.name}: ${pings}`)
      }, PATIENCE)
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

  /** docs/operations/upgrading.md#rolling-upgrade */
  async upgrade(peer: LabPeer): Promise<void> {
    peer.setup.programs = this.#newRelease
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
    // Peers take a long step for a suspension, which prolongs valid metrics. So those of an absent peer expire first.
    if (this.#present.some(({ running }) => !running))
      for (let n = 0; n < SHORT_STEPS; n++) await this.#moveClock(this.#aheadMs + SHORT_STEP_MS)
    await this.#moveClock(end)
    this.#present = this.running
    await untilAllocatable(this.running, this.running.length)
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
    await peer.configure(GATEWAY)
    await this.start(peer)
  }

  async #service(peer: LabPeer, ...args: readonly string[]): Promise<void> {
    outputOf(args, peer, await peer.service(args, { CLUSTER_PEERNAME: peer.name }))
  }
}
