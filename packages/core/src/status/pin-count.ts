import {
  type AbortOptions,
  type Clock,
  type GlobalPinInfo,
  type IpfsConnector,
  isAllocatedTo,
  type Logger,
  type PeerSet,
  type Pin,
  PinType,
  type ReplicaCount,
  type StateReader,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import { DAG_READ_TIMEOUT_MS, partsOf } from '../common/cluster-dag.ts'
import type { ConsensusPolicy } from '../common/consensus-policy.ts'
import type { AdminStates } from '../peers/index.ts'
import { adjustForUnknownMembers, countOf, type ReplicaState } from '../replicas/observed.ts'
import type { ReplicaObserver } from '../replicas/observer.ts'
import { stateOfStatus } from '../replicas/report.ts'
import type { HealthMonitor } from './health.ts'

export interface PinCountDeps {
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: AdminStates
  readonly replicas: ReplicaObserver
  readonly ipfs: Pick<IpfsConnector, 'blockGet'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Adds the replica count to a pin's status. Sharded content gets the count of its least replicated shard. */
export async function withReplicas(
  deps: PinCountDeps,
  health: HealthMonitor,
  info: GlobalPinInfo,
  options: AbortOptions,
): Promise<GlobalPinInfo> {
  const pin = await deps.state.get(info.cid)
  if (pin === undefined || !deps.policy.showsOtherPeers) return info
  const replicas = pin.type === PinType.meta ? await weakestShard(deps, pin, options) : countByStatus(deps, pin, info)
  if (replicas === undefined) return info
  if (replicas.confirmed < replicas.required !== health.wasUnderReplicated(info)) health.soon()
  return { ...info, replicas }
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
    return replicas && replicas.confirmed < replicas.required ? { ...info, replicas } : info
  }
  for await (const infos of lists)
    yield infos.some((info) => health.wasUnderReplicated(info)) ? await Promise.all(infos.map(counted)) : infos
}

/**
 * Counts a pin's replicas from its status. The status omits replicas on formerly allocated peers, and peers that a
 * status filter has excluded. For those, this uses what the members last reported.
 */
function countByStatus(deps: PinCountDeps, pin: Pin, { peerMap }: GlobalPinInfo): ReplicaCount {
  const { peerSet, replicas, adminStates } = deps
  const stateOf = (peer: string): ReplicaState => {
    if (replicas.reports.get(peer)?.sharesWith !== undefined) return 'unknown'
    const status = isAllocatedTo(pin, peer) ? peerMap.get(peer) : undefined
    const reported = replicas.reports.get(peer)?.stateOf(pin) ?? 'unknown'
    const state = status === undefined ? reported : stateOfStatus(status)
    // If the reported replica state is `unknown`, trust the peer's pin status only if that status is `pinned`. A peer
    // whose IPFS node is down still shows the status of its last pin attempt.
    return reported === 'unknown' && state !== 'pinned' ? reported : state
  }
  const states = new Map(peerSet.storagePeers().map((peer) => [peer, stateOf(peer)]))
  adjustForUnknownMembers(deps.policy, pin, states, replicas.reports)
  return countOf({ pin, replicas: states }, adminStates.peers('maintenance'))
}

/**
 * Returns the replica count of the least replicated shard of the meta pin `meta`. The shards are listed in the cluster
 * DAG. If no peer has a replica of that DAG, returns the DAG's own count (zero replicas). Returns undefined if this
 * peer fails to read the DAG from IPFS.
 */
async function weakestShard(deps: PinCountDeps, meta: Pin, options: AbortOptions): Promise<ReplicaCount | undefined> {
  const { state, replicas, adminStates, clock } = deps
  using survey = await replicas.survey(options)
  const weakest = async (cids: readonly string[]) => {
    const pins = (await Promise.all(cids.map((cid) => state.get(cid)))).filter((pin) => pin !== undefined)
    if (pins.length < cids.length) return { confirmed: 0, required: Math.max(1, meta.replicationFactorMin) }
    const counts = (await survey.observe(pins)).map((observed) => countOf(observed, adminStates.peers('maintenance')))
    const isShort = (count: ReplicaCount) => Number(count.confirmed < count.required)
    return counts.sort((a, b) => isShort(b) - isShort(a) || a.confirmed - b.confirmed)[0]
  }
  const ofDag = await weakest(meta.reference === undefined ? [] : [meta.reference])
  if (ofDag?.confirmed === 0) return ofDag
  try {
    return await weakest(await within(clock, DAG_READ_TIMEOUT_MS, options, (to) => partsOf(deps, meta, to)))
  } catch (err) {
    options.signal?.throwIfAborted()
    deps.logger.debug('cannot read the cluster DAG to count replicas', { cid: meta.cid, err })
    return undefined
  }
}
