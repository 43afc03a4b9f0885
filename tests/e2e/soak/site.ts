import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import type { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { freePorts } from '../src/ports.ts'

/** How long removed content is kept. */
export const GRACE_MS = 10_000

/** Shorter intervals than the defaults, which would make the soak wait for minutes. */
const CONFIG = {
  'cluster.removal_grace_period': `${GRACE_MS}ms`,
  'cluster.state_sync_interval': '2s',
  'cluster.pin_recover_interval': '30s',
  'cluster.monitor_ping_interval': '2s',
  'consensus.raft.snapshot_interval': '10s',
  'consensus.raft.snapshot_threshold': 300,
  'consensus.raft.trailing_logs': 100,
}
const SECTIONS = { kubo: 'ipfshttp', embedded: 'embedded' } as const

export type IpfsKind = keyof typeof SECTIONS

/** A pin that a user has created directly in IPFS. */
export type UserPin = 'none' | 'direct' | 'recursive'

/** A cluster peer and, unless it uses embedded IPFS, its Kubo daemon. */
export class Site {
  readonly peer: Peer
  readonly kubo: Kubo | undefined
  /** Where the peer serves its metrics. */
  readonly metricsUrl: string
  /** The CIDs that users have asked Kubo to pin. */
  readonly userCids = new Set<string>()

  private constructor(peer: Peer, kubo: Kubo | undefined, metricsPort: number) {
    this.peer = peer
    this.kubo = kubo
    this.metricsUrl = `http://127.0.0.1:${metricsPort}/metrics`
  }

  static async create(
    cluster: TestCluster,
    kind: IpfsKind,
    resources: AsyncDisposableStack,
    mutant?: string,
  ): Promise<Site> {
    const kubo = kind === 'kubo' ? resources.use(await Kubo.start()) : undefined
    const peer = await cluster.addPeer(kubo === undefined ? {} : { ipfs: { kubo: kubo.api } })
    const section = `ipfs_connector.${SECTIONS[kind]}`
    const [port = 0] = await freePorts(1)
    await peer.configure({
      ...CONFIG,
      'cluster.auto_gc': kind === 'embedded',
      [`${section}.connect_swarms_delay`]: '2s',
      [`${section}.pin_timeout`]: '15s',
      'observations.metrics': { enable_stats: true, prometheus_endpoint: `/ip4/127.0.0.1/tcp/${port}` },
    })
    if (mutant !== undefined) {
      peer.setup.programs = { ...peer.programs, service: join(import.meta.dirname, 'mutant-service.ts') }
      peer.setup.env.SOAK_MUTANT = mutant
    }
    return new Site(peer, kubo, port)
  }

  get name(): string {
    return this.peer.name
  }

  /**
   * Returns the pins that users created in Kubo themselves. Pins that the cluster created are recognized by their name.
   * The name also shows whether the cluster replaced a user's direct pin, which then still counts.
   */
  async userPins(): Promise<ReadonlyMap<string, UserPin>> {
    const pins = new Map<string, UserPin>()
    for (const type of ['direct', 'recursive'] as const) {
      for (const line of (await this.kubo?.ipfs('pin', 'ls', `--type=${type}`, '--names'))?.split('\n') ?? []) {
        const [cid = '', , ...words] = line.split(' ')
        const name = words.join(' ')
        if (this.userCids.has(cid) && name !== 'ipfs-cluster')
          pins.set(cid, name.startsWith('ipfs-cluster, over') ? 'direct' : type)
      }
    }
    return pins
  }
}
