import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { keyOf } from '@cluster/connector-kit'
import { createPeer } from '@cluster/core'
import { addressOf, clusterNetwork, type Endpoint, Network, peerIdAt } from '@cluster/core/harness'
import { realStopwatch } from '@cluster/ctl/harness'
import { type ClusterApi, ClusterError, type IpfsConnector, type ObjectName } from '@cluster/interface'
import { DagIpfs } from '@cluster/replica/harness'
import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { pause, systemClock, unlessAborted } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { Inviter, Levels, LineLogger, parseLevels } from '@cluster/service/harness'
import pjson from '@cluster/service/package.json' with { type: 'json' }
import { FakeIpfs, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { vi } from 'vitest'
import { ACCOUNT_SCOPES, ADMIN } from '../accounts.ts'
import { cidOf } from '../pins.ts'
import { MemoryHttp } from './memory-http.ts'
import { GATEWAY, type Member, type Outage, type ThreePeers } from './peers.ts'

/** A round trip takes 80 ms. */
const LATENCY_MS = 40
const STEP_MS = 10
/** Only catches hangs. */
const LIMIT_MS = 120_000
const SEARCH_MS = 1_000

interface MemoryMember extends Member {
  readonly node: DagIpfs
  readonly cluster: ClusterApi
  stop(): Promise<void>
}

/**
 * Three peers from `createPeer` with real raft and real REST servers, on virtual time. The network is that of the
 * cluster simulation. Until they are disposed of, ctl and the REST client in this process use the same time.
 */
export class MemoryPeers implements ThreePeers {
  members: readonly MemoryMember[] = []
  readonly folder: string
  readonly #clock = new VirtualClock()
  readonly #network = new Network()
  readonly #http = new MemoryHttp()
  /** The blocks that only the IPFS network has, by CID. */
  readonly #provided = new Map<string, Uint8Array>()
  readonly #spies = [
    vi.spyOn(Date, 'now').mockImplementation(() => this.#clock.now()),
    vi.spyOn(systemClock, 'monotonic').mockImplementation(() => this.now()),
    vi.spyOn(systemClock, 'schedule').mockImplementation((ms, run) => this.#clock.schedule(ms, run)),
    vi.spyOn(realStopwatch, 'elapsed').mockImplementation(() => this.now()),
    vi.spyOn(realStopwatch, 'pause').mockImplementation((ms) => this.pause(ms)),
  ]

  private constructor(folder: string) {
    this.folder = folder
  }

  static async start(): Promise<MemoryPeers> {
    const peers = new MemoryPeers(await mkdtemp(join(tmpdir(), 'outage-')))
    const ids = [0, 1, 2].map(peerIdAt)
    peers.members = await peers.run(() => Promise.all(ids.map((id) => peers.#startMember(id, ids))))
    for (const { node } of peers.members) node.connectTo(peers.members.map((member) => member.node))
    return peers
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    let isOver = false
    const end = () => {
      isOver = true
    }
    const result = work()
    result.then(end, end)
    for (const limit = this.now() + LIMIT_MS; !isOver;) {
      if (this.now() > limit) {
        this.#http.closeConnections()
        throw new Error(`not done after ${LIMIT_MS} ms`)
      }
      // Files take no virtual time.
      const usesFiles = process.getActiveResourcesInfo().some((name) => /^(FSReq|FileHandle|Close)/.test(name))
      await (usesFiles ? settle() : this.#clock.advance(STEP_MS))
    }
    return result
  }

  now(): number {
    return this.#clock.monotonic()
  }

  pause(ms: number): Promise<void> {
    return pause(this.#clock, ms)
  }

  async begin(outage: Outage, member: Member): Promise<void> {
    const others = this.members.filter((each) => each !== member)
    const absent = this.members.find((each) => each === member)
    if (absent === undefined) throw new Error(`${member.name} is not a member`)
    if (outage === 'stopped') await absent.stop()
    else if (outage === 'without its IPFS node') absent.node.fake.away = true
    else
      for (const { id } of others) {
        this.#network.cut(id, absent.id)
        this.#network.cut(absent.id, id)
      }
    absent.node.connectTo([])
    for (const { node } of others) node.connectTo(others.map((other) => other.node))
  }

  provide(text: string): string {
    this.#provided.set(cidOf(text), Buffer.from(text))
    return cidOf(text)
  }

  async putObject(through: Member, account: string, name: ObjectName, text: string): Promise<void> {
    const view = this.members.find((each) => each === through)?.cluster.viewOf(account, ACCOUNT_SCOPES)
    if (view === undefined) throw new Error(`${through.name} is not a member`)
    await view.buckets.create(name.bucket)
    await view.buckets.put(name, { chunks: Readable.from([Buffer.from(text)]), digests: () => ({ etag: 'etag' }) })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.run(() => Promise.all(this.members.map((member) => member.stop())))
    } finally {
      this.#http[Symbol.dispose]()
      for (const spy of this.#spies) spy.mockRestore()
      await rm(this.folder, { recursive: true, force: true })
    }
  }

  async #startMember(id: string, ids: readonly string[]): Promise<MemoryMember> {
    const clock = this.#clock
    const index = ids.indexOf(id)
    const name = `peer${index}`
    const logger = new LineLogger({
      levels: new Levels(parseLevels('info')),
      format: 'plain',
      clock,
      write: () => {},
    })
    const node = new DagIpfs(new FakeIpfs(peerIdAt(ids.length + index)))
    const endpoint: Endpoint = { id, clock, latencyMs: LATENCY_MS }
    const inviter = new Inviter({ self: id, secret: new Uint8Array(32), clock, logger })
    const { public_url: url, domains } = GATEWAY
    const peer = await createPeer({
      ...clusterNetwork(this.#network, endpoint),
      version: pjson.version,
      clock,
      logger,
      random: new SeededRandom(index + 1),
      ipfs: this.#connectorOf(node),
      initPeerset: ids,
      settings: { cluster: { peername: name } },
      keepAlive: false,
      host: {
        invitations: inviter,
        addresses: () => [addressOf(id)],
        bandwidth: () => new Map([['/raft', { totalIn: 1n, totalOut: 1n, rateIn: 0, rateOut: 0 }]]),
        dashboards: () => [`${restUrl}/ui/`],
        gateway: () => ({ url, domains, hasSubdomains: true }),
      },
    })
    await inviter.open(join(this.folder, `${name}.json`), {
      members: () => ids,
      isPrivate: () => peer.internals.backupGuard.isPrivate(),
      admit: (joiner) => peer.admit(joiner),
      isLockedOut: (user) => peer.internals.admissions.isLockedOut(user),
      assertMember: () => {},
      cluster: () => peer.session.status().cluster,
      addressesOf: (member) => [addressOf(member)],
      isReachable: async (member) => this.#network.reach(id, member) !== undefined,
      config: () => {
        throw new Error('no peer joins in this test')
      },
    })
    const section = { http_listen_multiaddress: [], basic_auth_credentials: { [ADMIN.user]: ADMIN.password } }
    const server = createRestServer({ api: peer.cluster, clock, logger }, restApiConfig.parse(section))
    await server.start()
    const restUrl = this.#http.serve(server.attach)
    let stopped: Promise<void> | undefined
    const stop = async () => {
      await server.stop()
      await inviter.close()
      await peer.stop()
      this.#network.detach(endpoint)
    }
    return {
      id,
      name,
      restUrl,
      node,
      cluster: peer.cluster,
      holds: async (cid) => node.has(cid),
      stop: () => (stopped ??= stop()),
    }
  }

  /** Adds to the fake that it searches the network when its peer allows it, and that no call works while it is away. */
  #connectorOf({ fake, stored }: DagIpfs): IpfsConnector {
    const connector: IpfsConnector = fake
    const { pin, blockGet, blockSizes, readBack, repoGc } = connector
    const assertUp = () => {
      if (fake.away) throw new ClusterError('IPFS_UNREACHABLE', { address: 'fake', why: 'connection refused' })
    }
    const whileUp =
      <A extends unknown[], R>(call: (...args: A) => Promise<R>) =>
      async (...args: A) => {
        assertUp()
        return call(...args)
      }
    return Object.assign(connector, {
      canSearch: true,
      pin: whileUp(async (wanted, options = {}) => {
        const block = this.#provided.get(wanted.cid)
        if (block !== undefined && !options.isOffline) {
          do await pause(this.#clock, SEARCH_MS, options.signal)
          while (!(await options.maySearch?.(wanted.cid)))
          stored.set(keyOf(parseCid(wanted.cid)), block)
        }
        return pin(wanted, options)
      }),
      blockGet: whileUp(async (cid, options = {}) =>
        options.isOffline || stored.has(keyOf(parseCid(cid)))
          ? blockGet(cid, options)
          : unlessAborted(new Promise<never>(() => {}), options.signal),
      ),
      ...(blockSizes && { blockSizes: whileUp(blockSizes) }),
      ...(readBack && { readBack: whileUp(readBack) }),
      async *repoGc(options) {
        assertUp()
        yield* repoGc(options)
      },
    } satisfies Partial<IpfsConnector>)
  }
}
