/** Turns what an account wants into a command. */

import { hash } from 'node:crypto'
import { type CommandOf, higher, needsWrapper, type RequestRecord, TIME_MAX, targetOf } from '@cluster/accounts'
import {
  type AbortOptions,
  badRequest,
  ClusterError,
  errorText,
  type Factors,
  isClusterError,
  isEverywhere,
  millisOf,
  type PeerId,
  type Pin,
  PinType,
  pinOf,
  type Quota,
  type WantedPin,
  withoutNamedPins,
} from '@cluster/interface'
import { assertIsContent, isPast, recordOfClaim } from '@cluster/peer-kit'
import { multiaddrFromBytes, multiaddrToBytes } from '@cluster/runtime/forms'
import type { AccountDeps } from './deps.ts'

/** Every peer stores and indexes a request, whatever the size of its content. */
const TEXT_MAX = 64 * 1024
/** The limits of the Pinning Service API. Kubo sends all its addresses as origins, so surplus ones are dropped. */
const METADATA_KEYS_MAX = 1_000
const ORIGINS_MAX = 20

const idOf = (...parts: readonly (string | number)[]): string => hash('sha256', JSON.stringify(parts)).slice(0, 32)

/**
 * The ID of the one request that `ClusterApi.pin` maintains for a CID. The mode is part of it, because a direct pin must
 * survive if the whole DAG turns out to exceed the quota.
 */
export const plainId = (account: string, { cid, mode = 'recursive' }: WantedPin): string =>
  idOf('pin', account, cid, mode)
export const versionId = (account: string, { name = '', cid, mode = 'recursive' }: WantedPin): string =>
  idOf('version', account, name, cid, mode)
export const freshId = ({ self, clock, history, random }: AccountDeps): string =>
  idOf(self, clock.now(), history.nextSerial(), random.next())

/** Validates the options, and fills in the replication factors. Throws BAD_REQUEST, PIN_INVALID, QUOTA_EXCEEDED. */
export function checkedPin(deps: AccountDeps, account: string, { cid, ...options }: WantedPin): Pin {
  deps.store.writableLog()
  const { quota } = deps.store.account(account)
  const given = withoutNamedPins(pinOf(cid, options))
  if (given.userAllocations.length > 0)
    throw badRequest('an account cannot choose the peers of a pin: omit the allocations')
  if (given.pinUpdate !== undefined)
    throw badRequest('an account cannot use pin update: use `pin set`, or pin the new CID')
  const { name, metadata, expireAt } = given
  const origins = given.origins.slice(0, ORIGINS_MAX).map(canonical)
  const length = Buffer.byteLength(JSON.stringify([name, metadata, origins]))
  if (length > TEXT_MAX || Object.keys(metadata).length > METADATA_KEYS_MAX)
    throw badRequest(
      `the name, metadata and origins have ${length} bytes and ${Object.keys(metadata).length} keys: the maximum is ${TEXT_MAX} bytes and ${METADATA_KEYS_MAX} keys`,
    )
  if (expireAt !== undefined && (isPast(expireAt, deps.clock) || millisOf(expireAt) > TIME_MAX))
    throw badRequest('the expiry of a pin must be in the future, and before the year 10000')
  const { replicationFactorMin: min, replicationFactorMax: max } = deps.settings
  const defaults = defaultFactors(deps, quota, { min, max })
  const pin = deps.pins.withFactors({
    ...given,
    origins,
    replicationFactorMin: given.replicationFactorMin || defaults.min,
    replicationFactorMax: given.replicationFactorMax || defaults.max,
  })
  const { replication: limit } = quota
  const needed = pin.replicationFactorMax
  if (limit !== undefined && higher(limit, needed) !== limit)
    throw new ClusterError('QUOTA_EXCEEDED', { quota: 'replication', limit, needed })
  return pin
}

/** A request that relies on shards has their replicas, and no others. Throws BAD_REQUEST if it asks for more. */
export async function withShardFactors({ state }: AccountDeps, account: string, wanted: WantedPin): Promise<WantedPin> {
  const stored = await state.get(wanted.cid)
  if (stored?.type !== PinType.meta || needsWrapper(account, stored)) return wanted
  const { replicationFactorMin, replicationFactorMax } = stored
  if (higher(replicationFactorMin, wanted.replicationFactorMin ?? 0) !== replicationFactorMin)
    throw badRequest(
      `${wanted.cid} is stored in shards with replication factor ${replicationFactorMin}, which a named pin cannot raise to ${wanted.replicationFactorMin}: omit the factor, or add the content again with it`,
    )
  return { ...wanted, replicationFactorMin, replicationFactorMax }
}

function canonical(origin: string): string {
  try {
    return multiaddrFromBytes(multiaddrToBytes(origin))
  } catch (err) {
    throw badRequest(`invalid origin ${JSON.stringify(origin)}: ${errorText(err)}`)
  }
}

/** What a quota makes of the cluster's default. */
export function defaultFactors({ peerSet }: AccountDeps, { replication }: Quota, { min, max }: Factors): Factors {
  if (replication === undefined) return { min, max }
  if (max > 0) return { min: Math.min(min, replication), max: Math.min(max, replication) }
  // Like a pin for all peers, this one is accepted while a peer is down.
  return { min: Math.min(replication, Math.max(1, peerSet.storagePeers().length - 1)), max: replication }
}

export const recordOfPin = ({ clock }: AccountDeps, account: string, id: string, pin: Pin): RequestRecord =>
  recordOfClaim({ ...pin, request: { account, id, createdAt: Math.round(clock.now()) } })

export interface PlaceOptions extends AbortOptions {
  readonly isDryRun?: boolean | undefined
  /** Set for a request that already has a wrapper. */
  readonly isWrapped?: true | undefined
  /** The peers that a restored request had. They count as named by the user. */
  readonly restoredTo?: readonly PeerId[] | undefined
  /** The request that this one follows, and probably shares most blocks with. */
  readonly former?: RequestRecord | undefined
}

/** Chooses the peers for a request. Throws NOT_ENOUGH_PEERS. */
export async function place(
  deps: AccountDeps,
  account: string,
  pin: Pin,
  options: PlaceOptions,
): Promise<readonly PeerId[]> {
  const { state, placement, peerSet } = deps
  assertIsContent(pin.cid)
  if (pin.replicationFactorMax < 0) return []
  const plain = await state.get(pin.cid)
  const isWrapped = options.isWrapped ?? needsWrapper(account, plain)
  const { cid } = isWrapped ? targetOf({ ...pin, isWrapped }) : pin
  const stored = isWrapped ? await state.get(cid) : plain
  if (isCovered(deps, account, { ...pin, cid })) return stored?.allocations ?? []
  const current = stored !== undefined && isEverywhere(stored) ? peerSet.storagePeers() : (stored?.allocations ?? [])
  const request = { ...pin, userAllocations: options.restoredTo ?? [] }
  const { versions } = placement
  const preferred = versions.holdersOf(await versions.pinsOf({ account, name: pin.name }, options.former))
  // A holder that is away could not confirm the request. It keeps its allocation, since the log merges them.
  const present = current.filter((peer) => placement.isUp(peer) || !deps.adminStates.has('maintenance', peer))
  const hints = { ...options, preferred }
  const { allocations, gained, size } = await deps.claims.allocate(request, present, hints).catch(withoutPeers)
  if (options.isDryRun) return allocations
  placement.reserve(gained, size)
  if (stored !== undefined) versions.intend(stored, allocations)
  return allocations
}

/** Whether the account already asks for as many replicas of the CID, so that no further peer is needed. */
const isCovered = ({ store }: AccountDeps, account: string, { cid, replicationFactorMin }: Pin): boolean =>
  store.tables.needs(cid).some(([owner, min]) => owner === account && min >= replicationFactorMin)

/** The reasons why peers were rejected describe the cluster, which is not an account's business. */
export function withoutPeers(err: unknown): never {
  throw isClusterError(err, 'NOT_ENOUGH_PEERS')
    ? new ClusterError('NOT_ENOUGH_PEERS', { ...err.data, refused: [] })
    : err
}

export type Put = CommandOf<'put'>
