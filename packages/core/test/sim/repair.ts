import { type ClusterApi, isAllocatedTo, isEverywhere, type Pin } from '@cluster/interface'
import { follow, request } from './command.ts'
import { domainsOf, namesOf } from './environment.ts'
import { listPins } from './health.ts'
import type { Host } from './host.ts'
import { MINUTE, SECOND, type World } from './world.ts'

/** How long the cluster may take to settle: several times the longest retry delay. */
export const LIMIT_MS = 90 * MINUTE
export const POLL_MS = 20 * SECOND

/** The part of the cluster that must be able to repair pins. */
interface Quorum {
  readonly api: ClusterApi
  /** The running members that are connected to the quorum, if only through other peers or in one direction. */
  readonly present: readonly Host[]
  /** The members that every peer that may move pins can talk to, in both directions. */
  readonly connected: readonly Host[]
}

export const stateOf = (pin: Pin): string =>
  `${pin.cid} (${pin.replicationFactorMin}..${pin.replicationFactorMax}, allocated to [${pin.allocations}])`

/** Waits, with the faults in place, until every pin that can be repaired is repaired and nothing moves any more. */
export async function settleUnderFaults(world: World): Promise<void> {
  const { moves } = world
  // Long enough for a peer to count as failed, or for a fetch to time out.
  const stillMs = Math.max(world.settings.cluster.repinGraceMs, 2 * MINUTE) + MINUTE
  let obstacle: string | undefined
  let wasNeeded = false
  world.trace(`the faults last: ${world.describeFaults()}`)
  moves.countMoves(true)
  for (const until = world.now + LIMIT_MS; world.violations.size === 0; await world.sleep(POLL_MS)) {
    await recoverIfHeld(world)
    const quorum = world.isCrdt ? majorityOf(world) : quorumOf(world)
    obstacle = quorum && unrepaired(world, quorum, await listPins(quorum.api)).next().value
    wasNeeded ||= obstacle !== undefined
    if (obstacle === undefined && world.now - moves.movedAt >= stillMs) {
      world.count('settledUnderFaults', 'the cluster has settled')
      if (wasNeeded) world.count('repairsUnderFaults')
      if (world.network.isPartitioned) world.count('settledPartitions')
      break
    }
    if (world.now < until) continue
    const why = obstacle ?? `pins still move: ${moves.lastMove}`
    world.violate(obstacle === undefined ? 'moves' : 'repair', `${why}; ${world.describeFaults()}`)
  }
  moves.countMoves(false)
}

/** When many peers are down at once, repairs wait for the operator. */
export async function recoverIfHeld(world: World): Promise<void> {
  for (const host of world.ready) {
    if (!host.api?.alerts().some(({ name }) => name === 'repairs_held')) continue
    if (await request(world, host, 'recover', (api, options) => follow(api.recoverAll(options)), MINUTE))
      world.count('heldRepairs', `recover through ${host.name} succeeds, since repairs were held`)
  }
}

/** A leader that loses its quorum steps down, so the role proves that a quorum exists. */
function quorumOf(world: World): Quorum | undefined {
  const { leader, network } = world
  if (leader?.api === undefined) return undefined
  const connected = world.ready.filter(({ id }) => network.isMutual(id, leader.id))
  return { api: leader.api, present: componentOf(world, leader), connected }
}

/** In crdt mode, any peer of the majority may be the one that moves a pin. */
function majorityOf(world: World): Quorum | undefined {
  const { members, ready, network } = world
  for (const host of ready) {
    const present = componentOf(world, host)
    const connected = ready.filter(({ id }) => present.every((other) => network.isMutual(id, other.id)))
    const api = connected[0]?.api
    if (api !== undefined && 2 * present.length > members.length) return { api, present, connected }
  }
  return undefined
}

function componentOf({ members, network }: World, first: Host): readonly Host[] {
  const reached = new Set([first])
  for (const { id } of reached)
    for (const other of members)
      if (other.process && (network.isLinked(id, other.id) || network.isLinked(other.id, id))) reached.add(other)
  return [...reached]
}

/** Describes the pins that are below their minimum, although the quorum could copy them to enough peers. */
function* unrepaired(
  world: World,
  { api, present, connected }: Quorum,
  pins: readonly Pin[],
): Generator<string, undefined> {
  const adminStates = api.adminStates?.() ?? []
  const noteOf = ({ id }: Host) => adminStates.find(({ peer }) => peer === id)
  const usable = connected.filter(({ isServing }) => isServing)
  for (const pin of pins) {
    const dag = world.dagOf(pin.cid)
    const sources = usable.filter(({ ipfs }) => ipfs.holds(dag))
    const targets = usable.filter(
      (host) =>
        !host.ipfs.pins.has(pin.cid) &&
        !noteOf(host)?.isDrained &&
        host.ipfs.hasRoomFor(dag.size) &&
        sources.some(({ id }) => world.network.isMutual(id, host.id)),
    )
    // The cluster cannot know of damage that no peer has read. It does not replace a peer in maintenance, nor one that
    // some member still reaches, whose replicas it cannot see.
    const counted = world.members.filter((host) => {
      const isListed = host.ipfs.pins.has(pin.cid) && !host.ipfs.detectedAt.has(pin.cid)
      if (usable.includes(host)) return isListed
      if (present.includes(host) && !connected.includes(host)) return isListed || isAllocatedTo(pin, host.id)
      return noteOf(host)?.maintenanceUntil !== undefined && isAllocatedTo(pin, host.id)
    })
    const missing = isEverywhere(pin) ? targets.length : pin.replicationFactorMin - counted.length
    if (missing > 0 && missing <= targets.length)
      yield `${stateOf(pin)} is only on ${namesOf(counted)}, although ${namesOf(targets)} could copy it from ${namesOf(sources)}`
  }
}

/**
 * Describes how a pin that has its minimum could still get more replicas, or span more failure domains. `counted` are
 * the peers that hold it or keep their allocation, and `spare` the others that have room for it.
 */
export function shortfallOf(pin: Pin, counted: readonly Host[], spare: readonly Host[]): string | undefined {
  const state = `${stateOf(pin)} is on ${namesOf(counted)}`
  if (counted.length < pin.replicationFactorMax && spare.length > 0)
    return `${state}, below its maximum, although it fits on ${namesOf(spare)}`
  const domains = domainsOf(counted)
  const elsewhere = spare.filter(({ domain }) => !domains.has(domain))
  if (domains.size < counted.length && elsewhere.length > 0)
    return `${state}, twice in one failure domain, although it fits on ${namesOf(elsewhere)}`
  return undefined
}
