import type { ObjectName } from '@cluster/interface'
import { createClient, type RestClient } from '@cluster/rest-api/client'
import { ADMIN } from '../accounts.ts'

export const OUTAGES = ['stopped', 'unreachable', 'without its IPFS node'] as const
export type Outage = (typeof OUTAGES)[number]

/** The gateway section of every peer. */
export const GATEWAY = { public_url: 'http://sites.test', domains: ['sites.test'] }

export interface Member {
  readonly id: string
  readonly name: string
  readonly restUrl: string
  /** Whether the storage of its IPFS node has all blocks of a DAG, whatever the peer reports and even if it is down. */
  holds(cid: string): Promise<boolean>
}

/** A running raft cluster of three peers, in memory or in processes. ADMIN is its administrator. */
export interface ThreePeers extends AsyncDisposable {
  readonly members: readonly Member[]
  /** A temporary directory. */
  readonly folder: string
  /** Runs `work` while the cluster's time passes. */
  run<T>(work: () => Promise<T>): Promise<T>
  /** The cluster's monotonic time, in milliseconds. */
  now(): number
  pause(ms: number): Promise<void>
  begin(outage: Outage, member: Member): Promise<void>
  /** Stores a raw block where only a search of the IPFS network finds it, and returns its CID. */
  provide?(text: string): string
  /** Stores a text as an object, and creates its bucket, as an S3 client would. */
  putObject?(through: Member, account: string, name: ObjectName, text: string): Promise<void>
}

export const clientOf = ({ restUrl }: Member): RestClient => createClient({ host: restUrl, auth: ADMIN })

const POLL_MS = 100
/** Far less than the grace period, after which the cluster would repair what a command or an upload has left undone. */
const SETTLE_MS = 20_000

/** Like `eventually`, on the cluster's time. */
export async function until<T>(peers: ThreePeers, check: () => Promise<T>): Promise<T> {
  for (const end = peers.now() + SETTLE_MS; ; await peers.pause(POLL_MS)) {
    try {
      return await check()
    } catch (err) {
      if (peers.now() >= end) throw err
    }
  }
}
