import { isUnreleased, type StoredRequest, subjectOfKey } from '@cluster/accounts'
import type { Peer } from '@cluster/core'
import {
  type AbortOptions,
  type Clock,
  type Logger,
  millisOf,
  type Pin,
  PinType,
  type Replication,
  type RowWrite,
  type StateReader,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { Outcome } from './deliverer.ts'
import { eventId, eventOf, type WebhookEvent } from './events.ts'

export interface PinsDeps {
  readonly pinset: Pick<StateReader, 'get'>
  readonly cluster: Pick<Peer['cluster'], 'status' | 'replicationOfPins'>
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

/** Returns the event of each pin that is replicated or has failed. */
export async function observePins(
  deps: PinsDeps,
  watches: readonly { readonly id: string; readonly cid: string }[],
  options: AbortOptions,
): Promise<readonly Outcome[]> {
  const stored = await Promise.all(watches.map(({ cid }) => deps.pinset.get(cid)))
  const pins = stored.map((pin, i) => (pin && watchIdOf(pin) === watches[i]?.id ? pin : undefined))
  const whole = pins.flatMap((pin) => (pin === undefined || pin.type === PinType.meta ? [] : pin))
  const verdicts = (await deps.cluster.replicationOfPins(whole, options)).values()
  const outcomes: Outcome[] = []
  for (const pin of pins) {
    const verdict = pin && (pin.type === PinType.meta ? await ofShards(deps, pin.cid, options) : verdicts.next().value)
    outcomes.push(pin === undefined ? 'gone' : verdict && outcomeOf(pin, verdict, deps.clock.now()))
  }
  return outcomes
}

function outcomeOf(pin: Pin, verdict: Replication & { readonly failed?: readonly string[] }, now: number): Outcome {
  const { cid, name, metadata } = pin
  const { status, confirmed, required, failed = [] } = verdict
  const data = { cid, name, metadata, replicas: { confirmed, required } }
  if (status === 'pinned') return eventOf('pin.replicated', subjectOf(pin), now, data)
  return status === 'failed' ? eventOf('pin.failed', subjectOf(pin), now, { ...data, failed_peers: failed }) : undefined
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
  const isFinal = !isUnreleased(request)
  // A request that is given up from the start was restored from a backup, and has had its event.
  const isNews = isFinal ? former !== undefined && isUnreleased(former) : former?.status !== status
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
