import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  isUnderReplicated,
  type PeerId,
  type PeerSet,
  type PinFault,
  type PinInfo,
  type PinsetCheck,
  PinType,
  type Random,
  type ReadPass,
  type ReplicaHealth,
  type StateReader,
  TrackerStatus,
  type VerifyOptions,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { isIpfsUnreachable, type NamedPinDeps, partsOf, pinnedHere, showNames } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { callWhileResponsive } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import type { ControlledTracker, ReplicaChecker } from '@cluster/replica'
import { callAll, pause } from '@cluster/runtime'
import type { OwnIdentity, PeerNames } from '../membership/peers/index.ts'
import { confirmedOf } from './observed.ts'
import type { Holdings } from './service.ts'
import { countOf } from './verdicts.ts'

export interface VerifyDeps extends NamedPinDeps {
  readonly self: PeerId
  readonly identity: OwnIdentity
  readonly state: StateReader
  readonly policy: ConsensusPolicy
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly tracker: Pick<ControlledTracker, 'status' | 'statusAll' | 'recover' | 'isRepairing'>
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly checker: Pick<ReplicaChecker, 'check'>
  readonly remote: Pick<RemotePeers, 'verify' | 'version'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly holdings: Pick<Holdings, 'survey'>
  readonly random: Random
  readonly clock: Clock
}

/** Number of random pins whose blocks are sampled, unless a full check is requested. */
const SAMPLES = 1_000
/** Maximum number of pins listed for each type of finding; the rest are only counted. */
const LISTED_MAX = { fault: 1_000, malformed: 1_000, notChecked: 10 }
/** Maximum number of damaged files listed for a pin, and for all pins of a peer. */
const FILES_MAX = { pin: 20, peer: 1_000 }
/** Per-peer timeout. Reading all of a peer's blocks can take days. */
const TIMEOUT_MS = 7 * 24 * 60 * 60 * 1_000
/** How long a check waits in total for the pins that were being fetched when it started. */
const SETTLE_MS = 10_000
const SETTLE_POLL_MS = 250
/** How long a pin without a replica has to get one back, as it does if only its pin in IPFS was missing. */
const QUICK_REPAIR_MS = 2_000

/** Makes all peers verify their pins concurrently. Yields one result per peer. */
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
      return await callWhileResponsive(deps, peer, to, (watched) =>
        remote.verify(peer, { cid, isWhole: wanted.isWhole === true }, watched),
      )
    } catch (err) {
      to.signal?.throwIfAborted()
      return failedCheck(peer, err)
    }
  }
  const options = { clock, limitMs: TIMEOUT_MS, signal }
  const peers = local ? [self] : [...peerSet.storagePeers(), ...(deps.policy.sync.offlinePeers?.() ?? [])]
  const to = signal ? { signal } : {}
  const countsReplicas = !local && cid === undefined
  // Timestamps do not tell which pins existed at the start, since a repair renews them.
  const existing = new CidSet()
  using _ = { [Symbol.dispose]: () => existing.clear() }
  if (!local) deps.policy.sync.publish()
  if (countsReplicas) for await (const pins of state.list(to)) for (const pin of pins) existing.add(pin.cid)
  const count = () => countAmong(deps, existing, to)
  let [left, isClean] = [peers.length, true]
  async function* replies(): AsyncIterable<PinsetCheck> {
    for await (const reply of callAll(peers, call, options)) {
      signal?.throwIfAborted()
      yield 'value' in reply ? reply.value : failedCheck(reply.peer, reply.error)
    }
  }
  // Another peer may be about to find its replica damaged too. But a full check can keep it busy for days.
  const waitsForAll = cid !== undefined || wanted.isWhole !== true
  for await (const check of withCopies(deps, replies(), { waitsForAll, ...to })) {
    isClean &&= check.error === '' && check.faults.length + check.pending === 0
    try {
      if (--left === 0 && countsReplicas)
        check.replicas = await settler(clock)(count, ({ underReplicated }) => isClean && underReplicated > 0)
    } finally {
      // A failed count must not hide the faults of the last peer.
      yield [check]
    }
  }
}

/** Passes results on, and says of each fault whether a replica is left to repair it from. */
async function* withCopies(
  deps: VerifyDeps,
  checks: AsyncIterable<PinsetCheck>,
  { waitsForAll, ...options }: { readonly waitsForAll: boolean } & AbortOptions,
): AsyncIterable<PinsetCheck> {
  const faulty: PinsetCheck[] = []
  const judge = async (all: readonly PinsetCheck[]): Promise<readonly PinsetCheck[]> => {
    const cids = new Set(all.flatMap(({ faults }) => faults.map(({ cid }) => cid)))
    const read = () => unavailableAmong(deps, cids, options)
    // A failed survey must not hide the faults.
    const lost = await settler(deps.clock, QUICK_REPAIR_MS)(read, ({ size }) => size > 0).catch(() => undefined)
    options.signal?.throwIfAborted()
    if (lost === undefined) return all
    return all.map((check) => ({
      ...check,
      faults: check.faults.map((fault) => ({ ...fault, hasCopy: !lost.has(fault.cid) })),
    }))
  }
  for await (const check of checks) {
    if (check.faults.length === 0) yield check
    else if (waitsForAll) faulty.push(check)
    else yield* await judge([check])
  }
  if (faulty.length > 0) yield* await judge(faulty)
}

async function unavailableAmong(deps: VerifyDeps, cids: ReadonlySet<CidText>, options: AbortOptions) {
  using survey = await deps.holdings.survey(options)
  const found = new Set<CidText>()
  for await (const chunk of survey.exceptions())
    for (const observed of chunk)
      if (cids.has(observed.pin.cid) && confirmedOf(observed) === 0) found.add(observed.pin.cid)
  return found
}

/** Returns a function that repeats `read` while its result is pending. All its calls share one time limit. */
function settler(clock: Clock, limitMs = SETTLE_MS) {
  let end: number | undefined
  return async <T>(read: () => Promise<T>, isPending: (value: T) => boolean): Promise<T> => {
    for (;;) {
      const value = await read()
      if (!isPending(value)) return value
      end ??= clock.monotonic() + limitMs
      if (clock.monotonic() >= end) return value
      await pause(clock, SETTLE_POLL_MS)
    }
  }
}

async function countAmong(deps: VerifyDeps, cids: CidSet, options: AbortOptions): Promise<ReplicaHealth> {
  using survey = await deps.holdings.survey(options)
  const health = { underReplicated: 0, unavailable: 0 }
  for await (const chunk of survey.exceptions()) {
    const counts = chunk.filter(({ pin }) => cids.has(pin.cid)).map(countOf)
    health.underReplicated += counts.filter(isUnderReplicated).length
    health.unavailable += counts.filter(({ confirmed }) => confirmed === 0).length
  }
  return health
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
  { signal }: AbortOptions = {},
): Promise<PinsetCheck> {
  const { self, identity, state, tracker, random } = deps
  const failed = new AbortController()
  const options = { signal: signal ? AbortSignal.any([signal, failed.signal]) : failed.signal }
  // Each run is a client of its own, so that the check of one CID does not wait for a full one.
  const client = Symbol('verify')
  // A peer that lacks the pins would find nothing wrong.
  await deps.policy.awaitKnownWrites(options)
  const check = emptyCheck(self, identity.current.peername)
  if (!isWhole && cid === undefined) check.partlyRead = 0
  const none = (): { count: number; examples: PinFault[] } => ({ count: 0, examples: [] })
  const found = { fault: none(), malformed: none(), notChecked: none() }
  const isRead = (): boolean => isWhole || cid !== undefined || random.next() * state.count < SAMPLES
  const settled = settler(deps.clock)
  const pass: ReadPass | undefined = isWhole && cid === undefined ? {} : undefined
  let filesLeft = FILES_MAX.peer
  const inspect = async (listed: PinInfo): Promise<void> => {
    // The listing is a snapshot, so a pin that it shows as missing may have been fetched or removed since.
    const isDoubtful = PENDING.has(listed.status) || listed.status === TrackerStatus.unexpectedlyUnpinned
    const current = () => tracker.status(listed.cid, options)
    const info = isDoubtful ? await settled(current, ({ status }) => PENDING.has(status)) : listed
    if (info.status === TrackerStatus.clusterError) throw new ClusterError('IPFS_FAILED', { why: info.error })
    if (!WANTED.has(info.status)) return
    check.pins++
    if (PENDING.has(info.status)) check.pending++
    const findings = await findingsOf(deps, info, {
      isRead: isRead(),
      isWhole: isWhole || cid !== undefined,
      client,
      pass,
      check,
      options,
    })
    for (const { type, why, paths = [] } of findings) {
      const { examples } = found[type]
      if (found[type].count++ >= LISTED_MAX[type]) continue
      const files = paths.slice(0, Math.min(FILES_MAX.pin, filesLeft))
      filesLeft -= files.length
      examples.push({
        cid: info.cid,
        name: (await showNames(deps, info, options)).name,
        why,
        ...(files.length > 0 && { files }),
        ...(files.length < paths.length && { hasMoreFiles: true }),
      })
    }
  }
  try {
    const infos = cid === undefined ? tracker.statusAll(0, options) : statusesOf(deps, cid, options)
    for await (const chunk of infos) await Promise.all(chunk.map(inspect))
  } catch (err) {
    failed.abort(err)
    signal?.throwIfAborted()
    check.error = errorText(err)
  }
  const { fault, malformed, notChecked } = found
  return {
    ...check,
    faults: fault.examples,
    more: fault.count - fault.examples.length,
    ...(malformed.count > 0 && { malformed }),
    ...(notChecked.count > 0 && { notChecked }),
  }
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
  client: symbol
  /** With it, a block that several pins share is read once. */
  pass: ReadPass | undefined
  check: PinsetCheck
  options: AbortOptions
}

interface Finding {
  readonly type: keyof typeof LISTED_MAX
  readonly why: string
  readonly paths?: readonly string[] | undefined
}

/** Returns what is wrong with a pin, and why it could not be checked. */
async function findingsOf(
  deps: VerifyDeps,
  { cid, status, error }: PinInfo,
  inspect: Inspection,
): Promise<readonly Finding[]> {
  const { tracker } = deps
  const hasFailed = status === TrackerStatus.unexpectedlyUnpinned || status === TrackerStatus.pinError
  // An attempt to repair a pin can take minutes, and must not hide the damage meanwhile.
  const isRead = hasFailed || status === TrackerStatus.pinned || tracker.isRepairing(cid)
  const found = isRead ? await readPin(deps, cid, status !== TrackerStatus.pinned, inspect) : undefined
  const paths = typeof found === 'object' ? found.damagedPaths : undefined
  if (hasFailed) {
    await tracker.recover(cid, inspect.options)
    return [{ type: 'fault', why: error, paths }]
  }
  if (found === undefined) return []
  if (typeof found === 'string') return [{ type: 'notChecked', why: found }]
  // The pin may have been removed or moved, and its blocks collected, while it waited to be read.
  if (found.verdict === 'incomplete') {
    const pin = await deps.state.get(cid)
    if (pin === undefined || !pinnedHere(pin, deps.self)) return []
  }
  const findings: Finding[] = found.malformed ? [{ type: 'malformed', ...found.malformed }] : []
  if (found.verdict !== 'intact') findings.push({ type: 'fault', why: found.why, paths })
  else if (found.notChecked !== undefined) findings.push({ type: 'notChecked', why: found.notChecked })
  return findings
}

/** Returns the read result, or the reason why reading failed. Returns undefined if the pin was not sampled. */
async function readPin(
  { state, checker }: VerifyDeps,
  cid: CidText,
  hasFailed: boolean,
  { isRead, isWhole, client, pass, check, options }: Inspection,
) {
  if (!isRead) check.partlyRead = (check.partlyRead ?? 0) + 1
  const pin = isRead ? await state.get(cid) : undefined
  if (pin === undefined) return undefined
  try {
    const depth = isWhole ? 'whole' : 'path'
    const how = { client, hasFailed, maxPaths: FILES_MAX.pin + 1, ...(pass && { pass }) }
    const found = await checker.check(pin, { ...options, ...how, depth, priority: 'verify' })
    check.blocks += found.blocks
    check.bytes += found.bytes
    if (found.isPartial) check.partlyRead = (check.partlyRead ?? 0) + 1
    return found
  } catch (err) {
    options.signal?.throwIfAborted()
    if (isIpfsUnreachable(err)) throw err
    return `IPFS cannot read the content: ${errorText(err)}`
  }
}
