import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { Namespace } from './namespace.ts'

const EMULATOR = fileURLToPath(new URL('link.go', import.meta.url))

/** The private address of every container. */
const PRIVATE = '172.17.0.2'

/** A machine whose network interface is connected to the lab's bridge. */
export class Host {
  readonly namespace: Namespace
  /** The addresses at which other hosts reach this one, in CIDR notation: `10.0.0.1/24`. */
  addresses: readonly string[] = []
  readonly #bridge: Namespace
  /** The port of the bridge to which this host is connected. */
  #port: string

  constructor(namespace: Namespace, bridge: Namespace, port: string) {
    this.namespace = namespace
    this.#bridge = bridge
    this.#port = port
  }

  /** Silently disconnects the host, as a power loss would. */
  async vanish(): Promise<void> {
    await this.#bridge.run('ip', 'link', 'set', this.#port, 'nomaster')
  }

  async reappear(): Promise<void> {
    await this.#bridge.run('ip', 'link', 'set', this.#port, 'master', 'bridge')
  }

  /** Drops all incoming packets, but no outgoing ones. */
  async dropIncoming(): Promise<void> {
    await this.namespace.run(...'iptables -A INPUT -i eth0 -j DROP'.split(' '))
  }

  async acceptIncoming(): Promise<void> {
    await this.namespace.run(...'iptables -D INPUT -i eth0 -j DROP'.split(' '))
  }

  async moveTo(...addresses: readonly string[]): Promise<void> {
    await this.namespace.run('ip', 'addr', 'flush', 'dev', 'eth0')
    for (const each of addresses) await this.namespace.run('ip', 'addr', 'add', each, 'dev', 'eth0', 'nodad')
    this.addresses = addresses
  }

  /** Adds a network interface that silently drops every packet sent through it. */
  async addBlackHole(address: string): Promise<void> {
    // Use a veth pair, because not every kernel supports dummy interfaces. With ARP off, the veth accepts all packets,
    // and nothing reads them at the other end.
    const steps = ['link add vpn0 arp off type veth peer name vpn0-far', 'link set vpn0-far up', 'link set vpn0 up']
    for (const each of [...steps, `addr add ${address} dev vpn0`]) await this.namespace.run('ip', ...each.split(' '))
  }

  /** Limits this host's outgoing bandwidth, in bits per second, with a router-like queue of 200 ms. */
  async limitTo(rate: string): Promise<void> {
    await this.namespace.run(...`tc qdisc replace dev eth0 root tbf rate ${rate} burst 16k latency 200ms`.split(' '))
  }

  /** Cuts the link to the bridge and returns its two ends, so that a program can forward packets between them. */
  async cut(): Promise<readonly [string, string]> {
    const near = this.#port
    const far = `${near}-far`
    this.#port = `${near}-new`
    await this.#bridge.run('ip', 'link', 'set', near, 'nomaster')
    await this.#bridge.run(...`ip link add ${this.#port} up master bridge type veth peer name ${far}`.split(' '))
    await this.#bridge.run('ip', 'link', 'set', far, 'up')
    return [near, far]
  }
}

/** Hosts connected by a bridge, with no route to the outside. */
export class Lab implements AsyncDisposable {
  readonly #bridge: Namespace
  readonly #hosts: Host[] = []
  #emulator: ChildProcessByStdio<Writable, Readable, null> | undefined
  #count = 0

  private constructor(bridge: Namespace) {
    this.#bridge = bridge
  }

  static async create(): Promise<Lab> {
    const bridge = await Namespace.create()
    await bridge.run('ip', 'link', 'add', 'bridge', 'up', 'type', 'bridge')
    return new Lab(bridge)
  }

  async addHost(...addresses: readonly string[]): Promise<Host> {
    const port = `port${++this.#count}`
    const namespace = await Namespace.create()
    const host = new Host(namespace, this.#bridge, port)
    this.#hosts.push(host)
    await this.#bridge.run(
      ...`ip link add ${port} up master bridge type veth peer name eth0 netns ${namespace.pid}`.split(' '),
    )
    for (const device of ['lo', 'eth0']) await namespace.run('ip', 'link', 'set', device, 'up')
    await host.moveTo(...addresses)
    return host
  }

  /**
   * Creates a container on a new machine. All containers have the same private address. `ports` are pairs of machine
   * port and container port. Only the machine is on the bridge, and the container does not know the machine's address.
   */
  async addContainer(address: string, ports: readonly (readonly [number, number])[]): Promise<Host> {
    const machine = await this.addHost(address)
    const namespace = await Namespace.create()
    const container = new Host(namespace, machine.namespace, 'inner')
    this.#hosts.push(container)
    const onMachine = (command: string) => machine.namespace.run(...command.split(' '))
    await onMachine(`ip link add inner up type veth peer name eth0 netns ${namespace.pid}`)
    await onMachine('ip addr add 172.17.0.1/16 dev inner')
    await onMachine('sysctl -qw net.ipv4.ip_forward=1')
    for (const [outside, inside] of ports) {
      const rule = `iptables -t nat -A PREROUTING -i eth0 -p tcp --dport ${outside} -j DNAT`
      await onMachine(`${rule} --to-destination ${PRIVATE}:${inside}`)
    }
    await onMachine('iptables -t nat -A POSTROUTING -o eth0 -j MASQUERADE')
    for (const device of ['lo', 'eth0']) await namespace.run('ip', 'link', 'set', device, 'up')
    await container.moveTo(`${PRIVATE}/16`)
    await namespace.run('ip', 'route', 'add', 'default', 'via', '172.17.0.1')
    container.addresses = [address]
    return container
  }

  /**
   * Creates a host behind a router of its own, which drops all connections from outside. Holes can be punched only if
   * the router keeps source ports.
   */
  async addBehindNat(address: string, ports: 'kept' | 'random'): Promise<Host> {
    const host = await this.addContainer(address, [])
    const router = this.#hosts.find((each) => each !== host && each.addresses.includes(address))
    const rules = ['-A INPUT -i eth0 -j DROP', '-A FORWARD -i eth0 -m conntrack --ctstate NEW -j DROP']
    if (ports === 'random') rules.push('-t nat -I POSTROUTING -o eth0 -j MASQUERADE --random')
    for (const rule of rules) await router?.namespace.run('iptables', ...rule.split(' '))
    return host
  }

  /**
   * Adds one-way latency and a packet loss rate between any two hosts. Uses a Go program, since not every kernel has
   * `netem`. With `hosts`, only their links are slow, and any other host reaches them with half of each value.
   */
  async addLatency(milliseconds: number, loss: number, hosts: readonly Host[] = this.#hosts): Promise<void> {
    const ends = await Promise.all(hosts.map((host) => host.cut()))
    // Disable segmentation offload. The kernel would otherwise coalesce many TCP segments into one packet, and dropping
    // that packet would lose them all. Without loss, the offload saves most of the emulator's CPU time.
    if (loss > 0)
      for (const { namespace } of this.#hosts) await namespace.run('ip', 'link', 'set', 'eth0', 'gso_max_segs', '1')
    const [program, ...enter] = this.#bridge.enter
    // Each link gets half of the delay and loss, because a packet crosses two links between hosts.
    const args = [`-loss=${loss / 2}`, ...ends.flat()]
    this.#emulator = spawn(program, [...enter, 'go', 'run', '-trimpath', EMULATOR, ...args], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    await this.changeLatency(milliseconds)
  }

  /** Changes the one-way latency that `addLatency` has set, as a new route would. Connections stay open. */
  async changeLatency(milliseconds: number): Promise<void> {
    const emulator = this.#emulator
    if (emulator?.exitCode !== null) throw new Error('the link emulator is not running: call addLatency first')
    emulator.stdin.write(`${milliseconds / 2}ms\n`)
    const [echo] = await Promise.race([once(emulator.stdout, 'data'), once(emulator, 'exit').then(() => [])])
    if (echo === undefined) throw new Error('the link emulator exited')
  }

  /** Sets DNS names, each with one IPv4 address or TXT record, on all hosts. */
  async setNames(names: Readonly<Record<string, string>>): Promise<void> {
    await Promise.all(this.#hosts.map(({ namespace }) => namespace.setNames(names)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#emulator?.exitCode === null) {
      this.#emulator.stdin.end()
      await once(this.#emulator, 'exit')
    }
    await Promise.all(
      [this.#bridge, ...this.#hosts.map(({ namespace }) => namespace)].map((each) => each[Symbol.asyncDispose]()),
    )
  }
}
