import { type ClusterApi, isAllocatedTo, isEverywhere, ownPinOf, type Pin, requestersOf } from '@cluster/interface'
import { listPins } from './health.ts'
import type { Host } from './host.ts'
import { MINUTE, SECOND, type World } from './world.ts'

/** The convergence timeout: several times the longest retry delay. */
const LIMIT_MS = 90 * MINUTE
const STILL_MS = 4 * MINUTE
/**
 * The simulation assumes that a pin's content fits on a disk if this fraction of the disk stays free afterwards. The
 * fraction is larger than the allocator's own safety margin.
 */
const MARGIN = 0.15

/** Waits until the cluster has reached the desired state and has written nothing for a while. */
export async function converge(world: World): Promise<void> {
  let obstacle: string | undefined
  let stillSince = world.now
  let index = 0
  for (const until = world.now + LIMIT_MS; world.now < until; await world.sleep(20 * SECOND)) {
    const api = world.ready.find((host) => host.api?.peerStatus().role === 'leader')?.api
    const pins = api === undefined ? [] : await listPins(api)
    obstacle = api === undefined ? 'there is no leader' : obstaclesOf(world, api, pins).next().value
    const { commitIndex = 0 } = api?.peerStatus() ?? {}
    if (obstacle !== undefined || commitIndex !== index) stillSince = world.now
    index = commitIndex
    if (world.now - stillSince < STILL_MS) continue
    for (const _ of pins) world.count('convergedPins')
    await compareRows(world)
    return world.trace('the cluster has converged')
  }
  world.violate('convergence', obstacle ?? 'the cluster keeps writing')
}

async function compareRows(world: World): Promise<void> {
  for (const { name, process } of world.ready) {
    const difference = process?.peer && (await world.requests.differenceOf(process.peer))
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
  const names = (hosts: readonly Host[]) => `[${hosts.map(({ name }) => name)}]`
  /**
   * The pins that cannot get enough replicas, because no intact copy or no space is left. A peer may keep such a pin
   * after losing its allocation, and may postpone leaving the cluster because of the pin.
   */
  const blocked = new Set<string>()

  for (const { api, name } of running) if (api === undefined) yield `${name} is not ready`
  for (const { dag } of oracle.pinned) if (!byCid.has(dag.cid)) yield `${dag.cid} has vanished from the pinset`
  yield* ownershipErrors(world, byCid)
  const replicasOf = (cid: string) => active.filter(({ ipfs }) => ipfs.holds(world.dagOf(cid))).length
  yield* world.requests.unfinished(replicasOf, running.length)
  for (const pin of pins) {
    const dag = world.dagOf(pin.cid)
    const holds = ({ ipfs }: Host) => ipfs.holds(dag)
    const hasRoom = ({ ipfs }: Host) => ipfs.freeBytes >= dag.size + MARGIN * ipfs.spec.capacity
    const hasSource = dag.blocks.every(({ cid }) => running.some(({ ipfs }) => ipfs.isIntact(cid)))
    const holders = active.filter(holds)
    const possible = hasSource ? active.filter((host) => holds(host) || hasRoom(host)).length : 0
    const min = isEverywhere(pin) ? Math.max(1, possible) : pin.replicationFactorMin
    const state = `${pin.cid} (${pin.replicationFactorMin}..${pin.replicationFactorMax}, allocated to [${pin.allocations}])`
    if (holders.length < min) {
      blocked.add(pin.cid)
      if (possible >= min)
        yield `${state} is only on ${names(holders)}, although it has a source and fits on ${names(active.filter(hasRoom))}`
      continue
    }
    if (isEverywhere(pin)) continue
    const pinning = running.filter(({ ipfs }) => ipfs.pins.has(pin.cid))
    const isSurplus = (host: Host) => !active.includes(host) || !isAllocatedTo(pin, host.id)
    if (pinning.length > pin.replicationFactorMax || pinning.some(isSurplus))
      yield `${state} stays on ${names(pinning)}`
  }
  for (const host of running) {
    const { pins: held, blocks } = host.ipfs
    for (const cid of held.keys()) if (!byCid.has(cid)) yield `${host.name} keeps ${cid}, which was unpinned`
    if (noteOf(host)?.isLeaving && ![...blocked].some((cid) => held.has(cid) || blocks.has(cid)))
      yield `${host.name} does not leave`
  }
}

/** Requests must neither displace nor revive the administrator's pin of the same CID. */
function* ownershipErrors({ oracle }: World, byCid: ReadonlyMap<string, Pin>): Generator<string, undefined> {
  for (const { dag, pinnedAt, isUnpinned } of oracle.contents.values()) {
    const pin = byCid.get(dag.cid)
    if (pin === undefined || requestersOf(pin).length === 0) continue
    if (ownPinOf(pin) === undefined ? pinnedAt !== undefined : isUnpinned)
      yield `the administrator's pin of ${dag.cid} ${isUnpinned ? 'is back' : 'has vanished'}`
  }
}
