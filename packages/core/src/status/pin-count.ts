import {
  type AbortOptions,
  type Clock,
  type GlobalPinInfo,
  isAllocatedTo,
  isUnderReplicated,
  type Logger,
  type PeerSet,
  type Pin,
  PinType,
  type ReplicaCount,
  type StateReader,
} from '@cluster/interface'
import { type ConsensusPolicy, DAG_READ_TIMEOUT_MS, partsOf } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { within } from '@cluster/runtime'
import { adjustForUnknownMembers, type ReplicaState, sharingOf } from '../holdings/observed.ts'
import { type Report, stateOfStatus } from '../holdings/report.ts'
import type { Holdings } from '../holdings/service.ts'
import { needsReplicas } from '../holdings/suspects.ts'
import { countOf, observedReplication } from '../holdings/verdicts.ts'
import type { AdminStates, PeerNames } from '../membership/peers/index.ts'
import type { HealthMonitor } from './health.ts'

export interface PinCountDeps {
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly holdings: Holdings
  readonly adminStates: AdminStates
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly clock: Clock
  readonly logger: Logger
}

type Counts = Pick<GlobalPinInfo, 'replicas' | 'replication'>

/** Adds `replicas` and `replication` to a pin's status. Sharded content gets those of its least replicated shard. */
export async function withReplicas(
  deps: PinCountDeps,
  health: HealthMonitor,
  info: GlobalPinInfo,
  options: AbortOptions,
): Promise<GlobalPinInfo> {
  const pin = await deps.state.get(info.cid)
  if (pin === undefined || !deps.policy.showsOtherPeers) return info
  const counts: Counts =
    pin.type === PinType.meta ? await weakestShard(deps, pin, options) : { replicas: countByStatus(deps, pin, info) }
  if (needsReplicas(pin)) counts.replication = deps.holdings.verdicts.byStatus(pin, info)
  if (counts.replicas && isUnderReplicated(counts.replicas) !== health.wasUnderReplicated(info)) health.soon()
  return { ...info, ...counts }
}

/** Adds the replica count to the under-replicated pins in a status stream. Healthy pins need no extra work. */
export async function* withReplicasIfUnder(
  deps: PinCountDeps,
  health: HealthMonitor,
  lists: AsyncIterable<readonly GlobalPinInfo[]>,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const counted = async (info: GlobalPinInfo): Promise<GlobalPinInfo> => {
    const pin = health.wasUnderReplicated(info) ? await deps.state.get(info.cid) : undefined
    const replicas = pin && countByStatus(deps, pin, info)
    return replicas && isUnderReplicated(replicas) ? { ...info, replicas } : info
  }
  for await (const infos of lists)
    yield infos.some((info) => health.wasUnderReplicated(info)) ? await Promise.all(infos.map(counted)) : infos
}

/**
 * Counts a pin's replicas from its status. The status omits replicas on formerly allocated peers, and peers that a
 * status filter has excluded. For those, this uses what the members last reported.
 */
function countByStatus(deps: PinCountDeps, pin: Pin, { peerMap }: GlobalPinInfo): ReplicaCount {
  const { peerSet, holdings, adminStates } = deps
  const stateOf = (peer: string): ReplicaState => {
    if (holdings.reports.get(peer)?.sharesWith !== undefined) return 'unknown'
    const status = isAllocatedTo(pin, peer) ? peerMap.get(peer) : undefined
    const reported = holdings.reports.get(peer)?.stateOf(pin) ?? 'unknown'
    const state = status === undefined ? reported : stateOfStatus(status, pin)
    // If the reported replica state is `unknown`, trust the peer's pin status only if that status is `pinned`. A peer
    // whose IPFS node is down still shows the status of its last pin attempt.
    return reported === 'unknown' && state !== 'pinned' ? reported : state
  }
  const states = new Map(peerSet.storagePeers().map((peer) => [peer, stateOf(peer)]))
  adjustForUnknownMembers(deps.policy, pin, states, holdings.reports)
  const offline = deps.policy.sync.offlinePeers?.() ?? []
  const excused = adminStates.peers('maintenance').filter((peer) => holdings.isExcused(peer, pin))
  const sharing = sharingOf(holdings.verdicts.sharedNodes(), (peer) => {
    const reported = holdings.reports.get(peer)?.discountedStateOf(pin)
    const status = reported && isAllocatedTo(pin, peer) ? peerMap.get(peer) : undefined
    return status === undefined ? reported : stateOfStatus(status, pin)
  })
  const count = countOf({ pin, replicas: states, offline, excused, sharing })
  const isChecking = (report: Report) => report.isChecking(pin, states.get(report.peer))
  return count.confirmed === 0 && holdings.reports.values().some(isChecking) ? { ...count, isUnchecked: true } : count
}

/**
 * Returns the replica count of the least replicated shard of the meta pin `meta`. The shards are listed in the cluster
 * DAG. If no peer has a replica of that DAG, returns the DAG's own count (zero replicas). Returns no counts if this
 * peer fails to read the DAG from IPFS.
 */
async function weakestShard(deps: PinCountDeps, meta: Pin, options: AbortOptions): Promise<Counts> {
  const { state, holdings, peerNames, clock } = deps
  using survey = await holdings.survey(options)
  const weakest = async (cids: readonly string[]): Promise<Counts> => {
    const pins = (await Promise.all(cids.map((cid) => state.get(cid)))).filter((pin) => pin !== undefined)
    if (pins.length < cids.length) {
      const replication = observedReplication({ pin: meta, replicas: new Map() })
      return { replicas: { confirmed: 0, required: replication.required }, replication }
    }
    const observed = await survey.observe(pins)
    const [count] = observed.map(countOf).sort(weakestFirst)
    const [replication] = observed.map((each) => observedReplication(each)).sort(weakestFirst)
    if (count === undefined || replication === undefined) return {}
    const unreachable = replication.unreachable.map((peer) => peerNames.nameOf(peer) || peer)
    return { replicas: count, replication: { ...replication, unreachable } }
  }
  const ofDag = await weakest(meta.reference === undefined ? [] : [meta.reference])
  if (ofDag.replicas?.confirmed === 0) return ofDag
  try {
    return await weakest(await within(clock, DAG_READ_TIMEOUT_MS, options, (to) => partsOf(deps, meta, to)))
  } catch (err) {
    options.signal?.throwIfAborted()
    deps.logger.debug('cannot read the cluster DAG to count replicas', { cid: meta.cid, err })
    return {}
  }
}

const weakestFirst = (a: ReplicaCount, b: ReplicaCount): number =>
  Number(isUnderReplicated(b)) - Number(isUnderReplicated(a)) || a.confirmed - b.confirmed
