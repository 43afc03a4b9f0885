import {
  type CidText,
  type ClusterApi,
  isAllocatedTo,
  isEverywhere,
  isUnderReplicated,
  type PeerId,
  type Pin,
  type PinListOptions,
  PinType,
  type ReplicaCount,
} from '@cluster/interface'
import { request } from './command.ts'
import type { Host } from './host.ts'
import { MINUTE, SECOND, type World } from './world.ts'

/**
 * How long the simulation must have been unchanged before the peers' health reports are checked. Peers cache their
 * replica counts and alerts for at most this long.
 */
const QUIET_MS = 75 * SECOND
const WAIT_MAX_MS = 6 * MINUTE

export const listPins = async (api: ClusterApi, options?: PinListOptions): Promise<readonly Pin[]> =>
  (await Array.fromAsync(api.pins(PinType.all, options))).flat()

/**
 * Waits until nothing has changed for a while, and then compares each peer's health reports with the actual disk
 * contents.
 */
export async function auditHealth(world: World): Promise<void> {
  for (const until = world.now + WAIT_MAX_MS; world.now < until; await world.sleep(5 * SECOND)) {
    const startedAt = world.now
    if (startedAt - world.changedAt < QUIET_MS) continue
    // Skip the audit if there is no leader. Without a quorum, pinsets may differ and restarting peers do not respond.
    if (!world.isCrdt && world.leader === undefined) return
    const audits = world.ready.map((host) => request(world, host, 'audit', (api) => mismatchesOf(world, host, api)))
    const answers = await Promise.all(audits)
    if (world.changedAt >= startedAt - QUIET_MS) continue
    for (const answer of answers)
      for (const mismatch of answer?.value ?? ['a peer cannot report its health']) world.violate('health', mismatch)
    return world.count('audits', 'health was audited')
  }
}

async function mismatchesOf(world: World, host: Host, api: ClusterApi): Promise<readonly string[]> {
  const adminStates = api.adminStates?.() ?? []
  const excused = adminStates.flatMap(({ peer, maintenanceUntil }) => (maintenanceUntil === undefined ? [] : peer))
  const pins = await listPins(api)
  // Without a membership, a peer knows only of the absent peers that it has met, and that are not retired.
  const absent = api.peerStatus().sync?.absentPeers ?? []
  const known = world.isCrdt ? [...world.ready.map(({ id }) => id), ...absent] : world.members.map(({ id }) => id)
  const real = new Map<CidText, ReplicaCount>()
  for (const pin of pins) {
    const [least, most] = [realCount(world, pin, excused, known), realCount(world, pin, [], known)]
    // Maintenance excuses a replica only if the peer has seen it confirmed, which the disks do not show.
    const said = least.required < most.required ? ((await api.status(pin.cid)).replicas?.required ?? 0) : 0
    real.set(pin.cid, { ...least, required: Math.min(Math.max(said, least.required), most.required) })
  }
  const cidsWhere = (test: (count: ReplicaCount) => boolean) => [...real].filter(([, c]) => test(c)).map(([cid]) => cid)
  const underReplicated = cidsWhere(isUnderReplicated)
  const unavailable = cidsWhere(({ confirmed }) => confirmed === 0)
  if (underReplicated.length > unavailable.length) world.count('auditedUnderReplicated')
  if (unavailable.length > 0) world.count('auditedUnavailable')

  const mismatches: string[] = []
  const compare = (what: string, reported: unknown, expected: unknown) => {
    const [a, b] = [JSON.stringify(reported), JSON.stringify(expected)]
    if (a !== b) mismatches.push(`${what} of ${host.name} is ${a}, but the disks say ${b}`)
  }
  const listed = async (options: PinListOptions) => (await listPins(api, options)).map(({ cid }) => cid)
  const counts = [underReplicated.length, unavailable.length]
  const kept = api.peerStatus().replicas
  // A pin is not unavailable yet while a peer has to find out what is left of it.
  const unchecked = Math.min(kept?.unchecked ?? 0, unavailable.filter((cid) => isBeingTried(world, cid)).length)
  compare('peerStatus().replicas', [kept?.underReplicated, (kept?.unavailable ?? 0) + unchecked], counts)
  const alerts = ['too_few_copies', 'pins_unavailable'].map((name) => api.alerts().some((alert) => alert.name === name))
  compare('the alerts', alerts, [underReplicated.length > 0, unavailable.length > unchecked])
  const fresh = await api.replicaHealth?.()
  compare('replicaHealth()', [fresh?.underReplicated, fresh?.unavailable], counts)
  compare('the list of under-replicated pins', await listed({ isUnderReplicated: true }), underReplicated)
  compare('the list of unavailable pins', await listed({ isUnavailable: true }), unavailable)
  for (const [cid, { confirmed, required }] of real) {
    const { replicas } = await api.status(cid)
    compare(`status(${cid})`, [replicas?.confirmed, replicas?.required], [confirmed, required])
  }
  return mismatches
}

const isBeingTried = ({ ready }: World, cid: CidText): boolean =>
  ready.some(({ process }) => process?.peer?.internals.operations.has(cid))

/** Computes the `ReplicaCount` that peers should report for a pin, from the actual contents of the simulated disks. */
function realCount(
  { members }: World,
  pin: Pin,
  inMaintenance: readonly PeerId[],
  known: readonly PeerId[],
): ReplicaCount {
  const serving = members.filter(({ isServing }) => isServing)
  const holds = (host: Host) =>
    host.ipfs.pins.has(pin.cid) && !host.ipfs.detectedAt.has(pin.cid) && !isOnlyForUndo(host, pin)
  const isExcused = (peer: PeerId) => inMaintenance.includes(peer) && !serving.some(({ id }) => id === peer)
  const required = isEverywhere(pin)
    ? Math.max(serving.length, Math.min(2, known.filter((peer) => !isExcused(peer)).length))
    : pin.replicationFactorMin - members.filter(({ id }) => isExcused(id) && isAllocatedTo(pin, id)).length
  return { confirmed: serving.filter(holds).length, required: Math.max(1, required) }
}

/** A replica that has been handed over, and only stays for a grace period, does not count. */
function isOnlyForUndo({ id, process }: Host, pin: Pin): boolean {
  const { history, operations } = process?.peer?.internals ?? {}
  return (
    !isAllocatedTo(pin, id) && history?.grace.formerPin(pin.cid) !== undefined && !operations?.get(pin.cid)?.state.error
  )
}
