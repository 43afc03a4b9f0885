import { type DialFailure, errorText } from '@cluster/interface'
import type { PeerId } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'

/** A stranger's claim that a node has some content. */
export interface Provider {
  readonly id: string
  readonly addresses: readonly string[]
}

/** A DHT or a delegated router. Each call throws if nobody answered. */
export interface Router {
  readonly name: string
  /** Set until a response has shown that the configured URL is that of a router. */
  readonly isUnconfirmed?: boolean
  findProviders(cid: CID, signal: AbortSignal): AsyncIterable<Provider>
  /** The current addresses of a node, since a provider record outlives those that came with it. Empty if unknown. */
  findPeer(id: PeerId, signal: AbortSignal): Promise<string[]>
  /** The caller must validate the records. */
  ipnsRecords(name: CID, signal: AbortSignal): AsyncIterable<Uint8Array>
}

/** No connection was attempted. */
export class Undialable extends Error {
  readonly failure: Omit<DialFailure, 'node'>

  constructor(reason: DialFailure['reason'], detail?: string) {
    super(`cannot dial ${detail ?? 'a node'} (${reason})`)
    this.failure = { reason, ...(detail !== undefined && { detail }) }
  }
}

export function failureOf(node: string, err: unknown): DialFailure {
  if (err instanceof AggregateError && err.errors.length > 0) return failureOf(node, err.errors[0])
  return err instanceof Undialable ? { node, ...err.failure } : { node, reason: 'failed', detail: errorText(err) }
}
