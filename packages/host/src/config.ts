import type { MultiaddrText } from '@cluster/interface'

export interface PubSubConfig {
  /** Interval between gossipsub heartbeats, in milliseconds. */
  heartbeatIntervalMs: number
  /** Multiplier for the gossipsub mesh sizes (docs/internals/go/network.md#gossip). */
  dFactor: number
  historyGossip: number
  historyLength: number
  floodPublish: boolean
  seenMessagesTtlMs: number
}

export interface HostConfig {
  /** Only TCP and `/ws` addresses are used. Entries with `/quic`, as in a Go configuration, are ignored. */
  listen: readonly MultiaddrText[]
  /** If not empty, only these addresses are announced. */
  announce: readonly MultiaddrText[]
  noAnnounce: readonly MultiaddrText[]
  /** The 32-byte cluster secret, or `undefined` for an open network. */
  secret: Uint8Array | undefined
  mdns: boolean
  dialTimeoutMs: number
  connectionsMax: number
  pubsub: PubSubConfig
}

export const defaultPubSubConfig: PubSubConfig = {
  heartbeatIntervalMs: 10_000,
  dFactor: 4,
  historyGossip: 2,
  historyLength: 6,
  floodPublish: false,
  seenMessagesTtlMs: 30 * 60_000,
}

/**
 * The default settings have no listen addresses and no secret. To connect to the members of a cluster, set `secret` to
 * the cluster secret.
 */
export const defaultHostConfig: HostConfig = {
  listen: [],
  announce: [],
  noAnnounce: [],
  secret: undefined,
  mdns: false,
  dialTimeoutMs: 3_000,
  connectionsMax: 400,
  pubsub: defaultPubSubConfig,
}
