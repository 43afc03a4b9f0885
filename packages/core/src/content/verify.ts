import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type IpfsConnector,
  isClusterError,
  type PeerId,
  type PeerSet,
  type PinFault,
  type PinInfo,
  type PinsetCheck,
  PinType,
  type Random,
  type ReadBack,
  type StateReader,
  TrackerStatus,
  type VerifyOptions,
} from '@cluster/interface'
import { callAll } from '@cluster/runtime'
import { partsOf } from '../common/cluster-dag.ts'
import type { ConsensusPolicy } from '../common/consensus-policy.ts'
import { isIpfsUnreachable } from '../common/ipfs-unreachable.ts'
import type { OwnIdentity, PeerNames } from '../peers/index.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import { callWhileResponsive } from '../rpc/responsive.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'

export interface VerifyDeps {
  readonly self: PeerId
  readonly identity: OwnIdentity
  readonly state: StateReader
  readonly policy: ConsensusPolicy
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly tracker: Pick<ControlledTracker, 'status' | 'statusAll' | 'recover' | 'repair'>
  readonly ipfs: Pick<IpfsConnector, 'blockGet' | 'readBack'>
  readonly remote: Pick<RemotePeers, 'verifyLocal' | 'version'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly random: Random
  readonly clock: Clock
}

/** Number of random pins whose blocks are sampled, unless a full check is requested. */
const SAMPLES = 1_000
/** Number of pins read back concurrently. */
const CONCURRENCY = 8
/** Maximum number of faults listed; the rest are only counted. */
const FAULTS_MAX = 1_000
/** Maximum number of pins listed as examples of those that could not be checked. */
const NOT_CHECKED_EXAMPLES = 10
/** Per-peer timeout. Reading all of a peer's blocks can take days. */
const TIMEOUT_MS = 7 * 24 * 60 * 60 * 1_000

/** Makes all peers verify their pins concurrently. Yields one result per peer, as the replies arrive. */
export async function* verifyAll(
  deps: VerifyDeps,
  { local = false, signal, ...wanted }: VerifyOptions & AbortOptions = {},
): AsyncIterable<readonly PinsetCheck[]> {
  const { self, peerSet, remote, peerNames, clock, state } = deps
  const { cid } = wanted
  if (cid !== undefined && (await state.get(cid)) === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  const failedCheck = (peer: PeerId, err: unknown): PinsetCheck => {
    const isRefused = isClusterError(err, 'RPC_NOT_AUTHORIZED')
    const why = deps.policy.isRefusal(err)
      ? 'it does not trust this peer, or is a Go peer, which does not support verification'
      : 'Go peers do not support verification'
    return { ...emptyCheck(peer, peerNames.nameOf(peer) ?? ''), error: isRefused ? why : errorText(err) }
  }
  const call = async (peer: PeerId, to: AbortOptions): Promise<PinsetCheck> => {
    try {
      if (peer === self) return await verifyHere(deps, wanted, to)
      return await callWhileResponsive(deps, peer, to, (watched) => remote.verifyLocal(peer, wanted, watched))
    } catch (err) {
      to.signal?.throwIfAborted()
      return failedCheck(peer, err)
    }
  }
  const options = { clock, limitMs: TIMEOUT_MS, ...(signal && { signal }) }
  for await (const reply of callAll(local ? [self] : peerSet.storagePeers(), call, options)) {
    signal?.throwIfAborted()
    yield ['value' in reply ? reply.value : failedCheck(reply.peer, reply.error)]
  }
}

const emptyCheck = (peer: PeerId, peername: string): PinsetCheck => ({
  peer,
  peername,
  pins: 0,
  pending: 0,
  blocks: 0,
  bytes: 0,
  faults: [],
  more: 0,
  error: '',
})

/** Checks that this peer's IPFS node has the pins that are allocated to this peer, and starts repairing any faults. */
export async function verifyHere(
  deps: VerifyDeps,
  { cid, isWhole = false }: VerifyOptions,
  options: AbortOptions = {},
): Promise<PinsetCheck> {
  const { self, identity, state, tracker, random } = deps
  // A peer that lacks the pins would find nothing wrong.
  await deps.policy.awaitKnownWrites(options)
  const check = emptyCheck(self, identity.current.peername)
  const faults: PinFault[] = []
  const notChecked = { count: 0, examples: [] as PinFault[] }
  const isRead = (): boolean => isWhole || cid !== undefined || random.next() * state.count < SAMPLES
  const inspect = async (info: PinInfo): Promise<void> => {
    if (info.status === TrackerStatus.clusterError) throw new ClusterError('IPFS_FAILED', { why: info.error })
    if (!WANTED.has(info.status)) return
    check.pins++
    if (PENDING.has(info.status)) check.pending++
    const finding = await findingOf(deps, info, {
      isRead: isRead(),
      isWhole: isWhole || cid !== undefined,
      check,
      options,
    })
    if (finding === undefined) return
    const entry = { cid: info.cid, name: info.name, why: finding.why }
    if (finding.type === 'not checked') {
      if (notChecked.count++ < NOT_CHECKED_EXAMPLES) notChecked.examples.push(entry)
    } else if (faults.length < FAULTS_MAX) faults.push(entry)
    else check.more++
  }
  try {
    const infos = cid === undefined ? tracker.statusAll(0, options) : statusesOf(deps, cid, options)
    await eachOf(infos, CONCURRENCY, inspect)
  } catch (err) {
    options.signal?.throwIfAborted()
    check.error = errorText(err)
  }
  return { ...check, faults, ...(notChecked.count > 0 && { notChecked }) }
}

const PENDING = new Set<TrackerStatus>([TrackerStatus.pinning, TrackerStatus.pinQueued])
const WANTED = new Set<TrackerStatus>([
  ...PENDING,
  TrackerStatus.pinned,
  TrackerStatus.pinError,
  TrackerStatus.unexpectedlyUnpinned,
])

/** Yields the local status of one pin or, for sharded content, the statuses of its shards and cluster DAG nodes. */
async function* statusesOf(deps: VerifyDeps, cid: CidText, options: AbortOptions): AsyncIterable<readonly PinInfo[]> {
  const pin = await deps.state.get(cid)
  if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  const cids = pin.type === PinType.meta ? await partsOf(deps, pin, options) : [cid]
  for (const each of cids) yield [await deps.tracker.status(each, options)]
}

interface Inspection {
  isRead: boolean
  isWhole: boolean
  check: PinsetCheck
  options: AbortOptions
}

interface Finding {
  readonly type: 'fault' | 'not checked'
  readonly why: string
}

/** Returns what is wrong with a pin, or why it could not be checked; undefined if no problem was found. */
async function findingOf(
  deps: VerifyDeps,
  { cid, status, error }: PinInfo,
  inspect: Inspection,
): Promise<Finding | undefined> {
  const { tracker } = deps
  const hasFailed = status === TrackerStatus.unexpectedlyUnpinned || status === TrackerStatus.pinError
  const found = hasFailed || status === TrackerStatus.pinned ? await readPin(deps, cid, inspect) : undefined
  if (hasFailed) {
    // Repair a corrupt block before retrying the pin. IPFS does not refetch a block it already has, so every retry
    // would fail.
    if (typeof found === 'object' && found.hasCorruptBlock) await tracker.repair(cid)
    await tracker.recover(cid, inspect.options)
    return { type: 'fault', why: error }
  }
  if (found === undefined) return undefined
  if (typeof found === 'string') return { type: 'not checked', why: found }
  if (found.bad === 0)
    return found.notChecked === undefined ? undefined : { type: 'not checked', why: found.notChecked }
  await tracker.repair(cid)
  return { type: 'fault', why: found.why }
}

/** Returns the read result, or the reason why reading failed. Returns undefined if the pin was not sampled. */
async function readPin(
  { state, ipfs }: VerifyDeps,
  cid: CidText,
  { isRead, isWhole, check, options }: Inspection,
): Promise<ReadBack | string | undefined> {
  const pin = isRead ? await state.get(cid) : undefined
  if (pin === undefined) return undefined
  try {
    const found = await ipfs.readBack?.(pin, { isWhole, ...options })
    check.blocks += found?.blocks ?? 0
    check.bytes += found?.bytes ?? 0
    return found
  } catch (err) {
    options.signal?.throwIfAborted()
    if (isIpfsUnreachable(err)) throw err
    return `IPFS cannot read the content: ${errorText(err)}`
  }
}

/** Calls `use` for each item, `concurrency` at a time. Stops at the first error. */
async function eachOf<T>(lists: AsyncIterable<readonly T[]>, concurrency: number, use: (item: T) => Promise<void>) {
  for await (const list of lists) {
    const items = list.values()
    let isFailed = false
    const worker = async (): Promise<void> => {
      try {
        for (const item of items) if (!isFailed) await use(item)
      } catch (err) {
        isFailed = true
        throw err
      }
    }
    await Promise.all(Array.from({ length: concurrency }, worker))
  }
}
