import { type ClusterApi, isAllocatedTo, isEverywhere, ownPinOf, type Pin, requestersOf } from '@cluster/interface'
import { domainsOf, type Invariant, namesOf } from './environment.ts'
import { listPins } from './health.ts'
import type { Host } from './host.ts'
import { LIMIT_MS, POLL_MS, recoverIfHeld, shortfallOf, stateOf } from './repair.ts'
import { MINUTE, type World } from './world.ts'

const STILL_MS = 4 * MINUTE

/** Waits until the cluster has reached the desired state and has written nothing for a while. */
export async function converge(world: World): Promise<void> {
  let obstacle: readonly [Invariant, string] | undefined
  let stillSince = world.now
  let index = 0
  world.moves.countMoves(true)
  for (const until = world.now + LIMIT_MS; stillSince < until; await world.sleep(POLL_MS)) {
    if (world.violations.has('moves')) return
    await recoverIfHeld(world)
    const api = (world.isCrdt ? world.ready[0] : world.leader)?.api
    const pins = api === undefined ? [] : await listPins(api)
    const error = api === undefined ? 'there is no leader' : obstaclesOf(world, api, pins).next().value
    const shortfall = api && shortfallsOf(world, api, pins).next().value
    obstacle = error ? ['convergence', error] : shortfall ? ['repair', shortfall] : undefined
    const { commitIndex = 0 } = api?.peerStatus() ?? {}
    if (obstacle !== undefined || commitIndex !== index) stillSince = world.now
    index = commitIndex
    if (world.now - stillSince < STILL_MS) continue
    for (const { allocations } of pins) {
      world.count('convergedPins')
      if (domainsOf(world.members.filter(({ id }) => allocations.includes(id))).size > 1) world.count('checkedSpreads')
    }
    world.moves.countMoves(false)
    await compareRows(world)
    return world.trace('the cluster has converged')
  }
  const [invariant, why] = obstacle ?? ['convergence', `the cluster keeps writing: ${world.moves.lastMove}`]
  world.violate(invariant, `${why}; ${world.describeFaults()}`)
}

/** Describes the pins that have their minimum, but could be closer to their maximum or better spread. */
function* shortfallsOf(world: World, api: ClusterApi, pins: readonly Pin[]): Generator<string, undefined> {
  const drained = api.adminStates?.().flatMap(({ peer, isDrained }) => (isDrained ? peer : [])) ?? []
  const active = world.members.filter(({ id }) => !drained.includes(id))
  for (const pin of pins) {
    const dag = world.dagOf(pin.cid)
    const holders = active.filter(({ isDead, ipfs }) => !isDead && ipfs.holds(dag))
    if (isEverywhere(pin) || holders.length < pin.replicationFactorMin) continue
    // A failed peer may return, so it keeps its allocations while the pin has its minimum.
    const failed = active.filter(({ isDead, id }) => isDead && isAllocatedTo(pin, id))
    const spare = active.filter(({ isDead, ipfs }) => !isDead && !ipfs.pins.has(pin.cid) && ipfs.hasRoomFor(dag.size))
    const shortfall = shortfallOf(pin, [...holders, ...failed], spare)
    if (shortfall !== undefined) yield shortfall
  }
}

async function compareRows(world: World): Promise<void> {
  for (const { name, process } of world.ready) {
    const difference = process?.raftPeer && (await world.requests.differenceOf(process.raftPeer))
    if (difference) world.violate('rows', `on ${name}, ${difference}`)
  }
}

function* obstaclesOf(world: World, api: ClusterApi, pins: readonly Pin[]): Generator<string, undefined> {
  const { members, oracle } = world
  const adminStates = api.adminStates?.() ?? []
  const noteOf = ({ id }: Host) => adminStates.find(({ peer }) => peer === id)
  const running = members.filter(({ isDead }) => !isDead)
  const active = running.filter((host) => !noteOf(host)?.isDrained)
  const byCid = new Map(pins.map((pin) => [pin.cid, pin]))
  /**
   * The pins that cannot get enough replicas, because no intact copy or no space is left. A peer may keep such a pin
   * after losing its allocation, and may postpone leaving the cluster because of the pin.
   */
  const blocked = new Set<string>()
  /** No peer leaves while a pin that should have several copies fits on only one of the others. */
  let lacksSecondCopy = false

  for (const { api, name } of running) if (api === undefined) yield `${name} is not ready`
  for (const { dag } of oracle.pinned) if (!byCid.has(dag.cid)) yield `${dag.cid} has vanished from the pinset`
  yield* ownershipErrors(world, byCid)
  const replicasOf = (cid: string) => active.filter(({ ipfs }) => ipfs.holds(world.dagOf(cid))).length
  yield* world.requests.unfinished(replicasOf, running.length)
  for (const pin of pins) {
    const dag = world.dagOf(pin.cid)
    const holds = ({ ipfs }: Host) => ipfs.holds(dag)
    const hasRoom = ({ ipfs }: Host) => ipfs.hasRoomFor(dag.size)
    const hasSource = dag.blocks.every(({ cid }) => running.some(({ ipfs }) => ipfs.isIntact(cid)))
    const holders = active.filter(holds)
    const possible = hasSource ? active.filter((host) => holds(host) || hasRoom(host)).length : 0
    const min = isEverywhere(pin) ? Math.max(1, possible) : pin.replicationFactorMin
    const state = stateOf(pin)
    lacksSecondCopy ||= pin.replicationFactorMax !== 1 && holders.length === 1 && possible < 2
    if (holders.length < min) {
      blocked.add(pin.cid)
      if (possible >= min)
        yield `${state} is only on ${namesOf(holders)}, although it has a source and fits on ${namesOf(active.filter(hasRoom))}`
      continue
    }
    if (isEverywhere(pin)) continue
    const pinning = running.filter(({ ipfs }) => ipfs.pins.has(pin.cid))
    const isSurplus = (host: Host) => !active.includes(host) || !isAllocatedTo(pin, host.id)
    // A damaged replica with no room for its repair stays while no other peer of its domain can replace it.
    const isKeptForDomain = (host: Host) =>
      !holds(host) && !hasRoom(host) && !holders.some(({ domain }) => domain === host.domain)
    if (pinning.filter((host) => !isKeptForDomain(host)).length > pin.replicationFactorMax || pinning.some(isSurplus))
      yield `${state} stays on ${namesOf(pinning)}`
  }
  for (const host of running) {
    const { pins: held, blocks, lostAt } = host.ipfs
    for (const cid of held.keys()) if (!byCid.has(cid)) yield `${host.name} keeps ${cid}, which was unpinned`
    // A peer that has lost a replica cannot tell whether blocks are left below the missing root.
    const mayHold = (cid: string) => held.has(cid) || blocks.has(cid) || lostAt.has(cid)
    if (noteOf(host)?.isLeaving && !lacksSecondCopy && ![...blocked].some(mayHold)) yield `${host.name} does not leave`
  }
}

/** Requests must neither displace nor revive the administrator's pin of the same CID. Nor may moves revive it. */
function* ownershipErrors({ oracle, isCrdt }: World, byCid: ReadonlyMap<string, Pin>): Generator<string, undefined> {
  for (const { dag, pinnedAt, isUnpinned, attempts } of oracle.contents.values()) {
    const pin = byCid.get(dag.cid)
    // In crdt mode, a second pin rightly survives an unpin that has not seen it.
    if (isCrdt && pin !== undefined && isUnpinned && attempts === 1) yield `a move has brought back ${dag.cid}`
    if (pin === undefined || requestersOf(pin).length === 0) continue
    if (ownPinOf(pin) === undefined ? pinnedAt !== undefined : isUnpinned)
      yield `the administrator's pin of ${dag.cid} ${isUnpinned ? 'is back' : 'has vanished'}`
  }
}
