import { isHolding, type StoredRequest, subjectOfKey } from '@cluster/accounts'
import type { RemotePeers } from '@cluster/core'
import {
  type AbortOptions,
  type Clock,
  type ClusterApi,
  isEverywhere,
  type Logger,
  millisOf,
  type PeerId,
  type Pin,
  PinType,
  type Replica,
  type RowWrite,
  replicationOf,
  type StateReader,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { Outcome } from './deliverer.ts'
import { eventId, eventOf, type WebhookEvent } from './events.ts'
import { replicaStates } from './fallbacks.ts'

export interface PinsDeps {
  readonly pinset: Pick<StateReader, 'get'>
  readonly cluster: Pick<ClusterApi, 'status'>
  /** Also answers for this peer. */
  readonly remote: Required<Pick<RemotePeers, 'progress' | 'status'>>
  /** All peers, including those that are down. */
  known(): readonly PeerId[]
  /** The ID of the IPFS node of each peer that has announced it. */
  nodes(): ReadonlyMap<PeerId, PeerId | undefined>
  /** The peers that are up. */
  live(): readonly PeerId[]
  isTrusted(peer: PeerId): boolean
  readonly clock: Clock
  readonly logger: Logger
}

const TIMEOUT_MS = 5_000

/** Peers store the timestamp in whole seconds, so the other fields tell apart the changes within one. */
const subjectOf = ({ cid, timestamp = 0n, mode, replicationFactorMin, name, metadata }: Pin): string => {
  const entries = Object.entries(metadata).sort(([a], [b]) => (a < b ? -1 : 1))
  return JSON.stringify([cid, Math.floor(millisOf(timestamp) / 1000), mode, replicationFactorMin, name, entries])
}

/** Identifies one version of a pin. */
export const watchIdOf = (pin: Pin): string => eventId('pin.replicated', subjectOf(pin))

interface Watched {
  readonly pin: Pin
  readonly nodes: ReturnType<PinsDeps['nodes']>
  /** Has an entry for each peer that should hold the pin. */
  readonly states: Map<PeerId, Replica['state']>
}

/** Asks the allocated peers about their replicas, with one call per peer. */
export async function observePins(
  deps: PinsDeps,
  watches: readonly { readonly id: string; readonly cid: string }[],
  options: AbortOptions,
): Promise<readonly Outcome[]> {
  const live = deps.live()
  const nodes = deps.nodes()
  const trusted = deps.known().filter((peer) => deps.isTrusted(peer))
  const all = await Promise.all(
    watches.map(async ({ id, cid }): Promise<Watched | undefined> => {
      const pin = await deps.pinset.get(cid)
      if (pin === undefined || watchIdOf(pin) !== id) return undefined
      const peers = pin.type === PinType.meta ? [] : isEverywhere(pin) ? trusted : pin.allocations
      return {
        pin,
        nodes,
        states: new Map(peers.map((peer) => [peer, live.includes(peer) ? 'queued' : 'unreachable'])),
      }
    }),
  )
  const askedOf = (peer: PeerId) => all.flatMap((watched) => (watched?.states.has(peer) ? watched : []))
  await Promise.all(live.map((peer) => ask(deps, peer, askedOf(peer), options)))
  const outcomes: Outcome[] = []
  for (const watched of all) outcomes.push(watched === undefined ? 'gone' : await outcomeOf(deps, watched, options))
  return outcomes
}

/** A peer that does not answer has neither confirmed its replica nor failed. */
async function ask(deps: PinsDeps, peer: PeerId, all: readonly Watched[], options: AbortOptions): Promise<void> {
  const { remote, clock, logger } = deps
  if (all.length === 0) return
  const pins = all.map(({ pin }) => pin)
  const call = async (to: AbortOptions) => {
    let i = 0
    for await (const state of replicaStates(remote, peer, pins, to)) all[i++]?.states.set(peer, state)
  }
  await within(clock, TIMEOUT_MS, options, call).catch((err: unknown) => {
    options.signal?.throwIfAborted()
    logger.debug('cannot get the progress of pins from a peer', { peer, err })
  })
}

async function outcomeOf(deps: PinsDeps, watched: Watched, options: AbortOptions): Promise<Outcome> {
  const { clock } = deps
  const { pin, states, nodes } = watched
  const { cid, name, metadata } = pin
  const replicas = [...states].map(([peer, state]) => ({ name: peer, state, node: nodes.get(peer) }))
  const replication =
    pin.type === PinType.meta ? await ofShards(deps, cid, options) : replicationOf(pin.replicationFactorMin, replicas)
  if (replication === undefined) return undefined
  const { status, confirmed, required } = replication
  const data = { cid, name, metadata, replicas: { confirmed, required } }
  if (status === 'pinned') return eventOf('pin.replicated', subjectOf(pin), clock.now(), data)
  if (status !== 'failed') return undefined
  const failed = [...states.keys()].filter((peer) => states.get(peer) === 'failed')
  return eventOf('pin.failed', subjectOf(pin), clock.now(), { ...data, failed_peers: failed.toSorted() })
}

/** Counts the replicas of the least replicated shard. A failure must not hold up the other pins. */
const ofShards = ({ cluster, clock, logger }: PinsDeps, cid: string, options: AbortOptions) =>
  within(clock, TIMEOUT_MS, options, (to) => cluster.status(cid, to)).then(
    ({ replication }) => replication,
    (err: unknown) => void logger.debug('cannot count the replicas of a sharded pin', { cid, err }),
  )

/** Returns the event for a row of the accounts, if it is a request that has become `pinned` or `failed`, or is given up. */
export function requestEventOf(
  { key, before, value }: RowWrite,
  now: number,
): { event: WebhookEvent; createdAt: number } | undefined {
  if (value === undefined || subjectOfKey(key) !== 'request') return undefined
  const request: StoredRequest = JSON.parse(value)
  const { account, id, cid, name, metadata, status, size, error, createdAt, replicationFactorMin } = request
  if (status !== 'pinned' && status !== 'failed') return undefined
  const former: StoredRequest | undefined = before === undefined ? undefined : JSON.parse(before)
  const isFinal = !isHolding(request)
  // A request that is given up from the start was restored from a backup, and has had its event.
  const isNews = isFinal ? former !== undefined && isHolding(former) : former?.status !== status
  if (!isNews) return undefined
  const subject = [account, id, createdAt, replicationFactorMin, ...(isFinal ? ['final'] : [])].join('/')
  const data = {
    account,
    request_id: id,
    cid,
    name,
    metadata,
    size,
    error,
    ...(status === 'failed' && { final: isFinal }),
  }
  return { event: eventOf(`request.${status}`, subject, now, data), createdAt }
}
