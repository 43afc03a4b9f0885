import { type DialFailure, errorText } from '@cluster/interface'
import type { CID } from 'multiformats/cid'

const MAX_ADDRESSES = 32
const MAX_ADDRESS_LENGTH = 400

/** A stranger's claim that a node has some content. */
export interface Provider {
  readonly id: string
  readonly addresses: readonly string[]
}

/** A DHT or a delegated router. Each call throws if nobody answered. */
export interface Router {
  readonly name: string
  findProviders(cid: CID, signal: AbortSignal): AsyncIterable<Provider>
  /** The caller must validate the records. */
  ipnsRecords(name: CID, signal: AbortSignal): AsyncIterable<Uint8Array>
}

const isNeverDialed = (address: string): boolean => /\/udp\/|\/p2p-circuit/.test(address)

/** Bounds the addresses that a stranger lists. UDP and relays are dropped first. */
export const boundAddresses = (addresses: readonly string[]): string[] =>
  [...new Set(addresses)]
    .filter((address) => address.length <= MAX_ADDRESS_LENGTH)
    .sort((a, b) => Number(isNeverDialed(a)) - Number(isNeverDialed(b)))
    .slice(0, MAX_ADDRESSES)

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
