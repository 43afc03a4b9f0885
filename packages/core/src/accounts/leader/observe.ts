import { type CommandOf, type StoredRequest, targetOf } from '@cluster/accounts'
import { type AbortOptions, distinctReplicas, isEverywhere, type PeerId, type Pin, PinType } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { isRaw, isSizedByRoot } from '../../capacity/root-size.ts'
import { decodePing } from '../../peers/index.ts'
import type { Progress, ProgressQuestion } from '../../rpc/progress.ts'
import type { AccountDeps } from '../deps.ts'
import type { ProgressReporter } from '../progress.ts'
import { type Confirmations, isPadded } from './confirmations.ts'

const TIMEOUT_MS = 5_000
/** Most pins are done sooner, which saves them the log entry for `pinning`. */
const PINNING_AFTER_MS = 1_000
/** Hides whether IPFS or the later read has found the undecodable block. */
const RELEASE_AFTER_MS = 2_000

/** The peers' own errors can name other peers, addresses and other accounts' content. */
const NOT_FETCHED = 'the content could not be fetched or stored; the cluster keeps retrying'
const NOT_DECODABLE =
  'the content cannot be pinned recursively: a block is invalid, or its codec or hash function is not supported'

type Report = CommandOf<'report'>
type Finding = Pick<Report, 'status' | 'size' | 'error' | 'releases'>

export interface Pending {
  readonly request: StoredRequest
  readonly confirmations: Confirmations
}

interface Watched extends Pending {
  readonly pin: Pin
  /** Whether the size has yet to be checked against a quota. */
  readonly checksQuota: boolean
  /** Including those that are down. */
  readonly allocated: readonly PeerId[]
  readonly answers: Map<PeerId, Progress>
  /** The IPFS node of each member that is up. */
  readonly nodes: ReadonlyMap<PeerId, PeerId | undefined>
}

/** Asks the allocated peers about requests, and returns the reports for those whose status or size has changed. */
export async function observe(
  deps: AccountDeps,
  reporter: ProgressReporter,
  pending: readonly Pending[],
  options: AbortOptions,
): Promise<readonly Report[]> {
  const { self, state, store, peerSet, monitor } = deps
  const isUp = (peer: PeerId) =>
    peer === self || deps.isConnected(peer) || monitor.latest('ping').some((ping) => ping.peer === peer)
  const live = peerSet.storagePeers().filter(isUp)
  const nodes = new Map(live.map((peer) => [peer, decodePing(monitor.latestOf('ping', peer)?.value).ipfsId]))
  const findings = new Map<StoredRequest, Finding>()
  const asked: [Watched, readonly PeerId[]][] = []
  for (const { request, confirmations } of pending) {
    const pin = await state.get(targetOf(request).cid)
    if (pin?.type === PinType.meta) findings.set(request, await ofSharded(deps, request, options))
    if (pin?.type !== PinType.data) continue
    const checksQuota = !request.isSizeFinal && store.find(request.account)?.quota.bytes !== undefined
    const allocated = isEverywhere(pin) ? peerSet.storagePeers() : pin.allocations
    asked.push([
      { request, confirmations, pin, checksQuota, allocated, answers: new Map(), nodes },
      live.filter((peer) => allocated.includes(peer)),
    ])
  }
  await ask(deps, reporter, asked, ({ checksQuota }) => (checksQuota ? 'bound' : undefined), options)
  const all = asked.map(([watched]) => watched)
  const confirmed = await confirm(deps, reporter, all, options)
  for (const watched of all) findings.set(watched.request, findingOf(watched, confirmed.get(watched), deps.clock.now()))
  return [...findings].flatMap(([{ account, id, replicationFactorMin, ...known }, finding]): Report[] => {
    const isNew =
      finding.status !== known.status ||
      finding.releases ||
      (!known.isSizeFinal && (finding.size ?? 0) > (known.size ?? 0))
    return isNew ? [{ type: 'report', account, id, replicationFactorMin, ...finding }] : []
  })
}

/** Whether a peer has to read all blocks. The sizes in a root block are only the author's claim. */
function needsRead({ request, checksQuota }: Watched): boolean {
  const { cid, mode, isSizeFinal } = request
  if (mode === 'direct') return false
  return checksQuota || (isPadded(request) ? !isRaw(cid) : !isSizeFinal && !isSizedByRoot(cid, -1))
}

/** Whether a request is replicated and may be sized now. */
function admit(watched: Watched): boolean {
  const { request, confirmations, answers } = watched
  const isRead = needsRead(watched)
  const begun = [...answers.values()].filter(({ status }) => status !== 'queued')
  if (isRead && begun.length >= neededOf(watched)) confirmations.start(request.id)
  if (isRead && isReplicated(watched)) return confirmations.admit(request.id)
  confirmations.reading.delete(request.id)
  return isReplicated(watched) && confirmations.isDue(request, undefined)
}

/** Sizes the replicated requests, and returns the final answers for those that are due. Until then, nothing shows. */
async function confirm(
  deps: AccountDeps,
  reporter: ProgressReporter,
  all: readonly Watched[],
  options: AbortOptions,
): Promise<ReadonlyMap<Watched, Progress>> {
  const confirmed = new Map<Watched, Progress>()
  const sizing = new Map<Watched, readonly [Watched, readonly PeerId[]]>()
  for (const watched of all.filter(admit))
    if (watched.request.isSizeFinal && !needsRead(watched)) confirmed.set(watched, { status: 'pinned' })
    else sizing.set(watched, [{ ...watched, answers: new Map() }, holdersOf(watched).slice(0, 1)])
  await ask(
    deps,
    reporter,
    [...sizing.values()],
    (watched) => (watched.checksQuota || needsRead(watched) ? 'measured' : 'declared'),
    options,
  )
  for (const [watched, [{ request, confirmations, answers }]] of sizing) {
    const [answer] = answers.values()
    if (answer?.sizing && answer.sizing !== 'running' && confirmations.isDue(request, answer.readMs))
      confirmed.set(watched, answer)
  }
  return confirmed
}

/** Makes one call per peer. A peer that does not answer counts as unreachable. */
async function ask(
  { self, remote, clock, logger }: AccountDeps,
  reporter: ProgressReporter,
  items: readonly (readonly [Watched, readonly PeerId[]])[],
  sizeOf: (watched: Watched) => ProgressQuestion['size'],
  options: AbortOptions,
): Promise<void> {
  const byPeer = Map.groupBy(
    items.flatMap(([watched, peers]) => peers.map((peer) => ({ peer, watched }))),
    ({ peer }) => peer,
  )
  const call = async ([peer, own]: [PeerId, { watched: Watched }[]]) => {
    const questions = own.map(({ watched }) => ({
      account: watched.request.account,
      cid: watched.request.cid,
      mode: watched.request.mode,
      isWrapped: watched.request.isWrapped,
      size: sizeOf(watched),
    }))
    try {
      const answers = await within(clock, TIMEOUT_MS, options, (to) =>
        peer === self ? reporter.report(questions, to) : remote.progress(peer, questions, to),
      )
      for (const [i, answer] of answers.entries()) own[i]?.watched.answers.set(peer, answer)
    } catch (err) {
      options.signal?.throwIfAborted()
      logger.debug('cannot get the progress of pins from a peer', { peer, err })
      // A peer that is up but slow has not confirmed its replica, and must not be taken for absent.
      for (const { watched } of own) watched.answers.set(peer, { status: 'queued' })
    }
  }
  await Promise.all([...byPeer].map(call))
}

/** Sorted, so that a measurement is asked of the same peer until it is done. */
const holdersOf = ({ answers }: Watched): PeerId[] =>
  [...answers].flatMap(([peer, { status }]) => (status === 'pinned' ? peer : [])).sort()

/** A request for all peers needs those that are up. */
const neededOf = (watched: Watched): number => {
  const min = watched.request.replicationFactorMin
  return min < 0 ? Math.max(1, replicasOn(watched, watched.answers.keys())) : min
}

const replicasOn = ({ nodes }: Watched, peers: Iterable<PeerId>): number =>
  distinctReplicas(peers, (peer) => nodes.get(peer)).length

const isReplicated = (watched: Watched): boolean => replicasOn(watched, holdersOf(watched)) >= neededOf(watched)

/**
 * Content that the cluster cannot decode has no known size, and would block garbage collection on embedded nodes. All
 * peers have the same decoders, so one answer decides, whatever the allocation. Content that was pinned once is kept,
 * and so is an administrator's if Kubo may hold it.
 */
function isUndecodable({ request, allocated, answers, checksQuota }: Watched, confirmed?: Progress): boolean {
  if (request.isSizeFinal) return false
  if (confirmed !== undefined) return confirmed.sizing === 'impossible' && (checksQuota || isPadded(request))
  const count = allocated.filter((peer) => answers.get(peer)?.isUndecodable).length
  return count > 0 && (isPadded(request) || count === allocated.length)
}

function findingOf(watched: Watched, confirmed: Progress | undefined, now: number): Finding {
  const { request } = watched
  const isInvalid = isUndecodable(watched, confirmed)
  const answers = [...watched.answers.values()]
  // Only a Kubo peer gets as far as measuring undecodable content, so that size would reveal the allocation.
  const sizes = (isInvalid ? answers : [...answers, confirmed]).flatMap((answer) => answer?.bytes ?? [])
  const size = sizes.length === 0 ? undefined : Math.max(...sizes)
  if (isInvalid && Math.abs(now - request.createdAt) < RELEASE_AFTER_MS) return { status: request.status, size }
  if (isInvalid) return { status: 'failed', error: NOT_DECODABLE, releases: true, size }
  if (confirmed !== undefined) return { status: 'pinned', size }
  // An attempt that began for someone else's pin times out early, so each request waits for a timeout of its own.
  const failed = answers.filter(({ status, timeoutMs }) =>
    timeoutMs === undefined ? status === 'failed' : Math.abs(now - request.createdAt) >= timeoutMs,
  ).length
  // The status stays `failed` through the retries, instead of changing with each attempt.
  if (request.status === 'failed' || (failed > 0 && answers.length - failed < neededOf(watched)))
    return { status: 'failed', error: NOT_FETCHED, size }
  const hasBegun = answers.some(({ status }) => status !== 'queued') && now - request.createdAt >= PINNING_AFTER_MS
  return { status: hasBegun ? 'pinning' : request.status, size }
}

/** An administrator has added this CID in shards. The cluster's own add has established its size. */
async function ofSharded(deps: AccountDeps, { cid, mode }: StoredRequest, options: AbortOptions): Promise<Finding> {
  const { status, ipfs, clock } = deps
  const { replicas, size } = await status.ofPin(cid, options)
  if (replicas === undefined || replicas.confirmed < replicas.required) return { status: 'pinning' }
  if (mode === 'recursive') return { status: 'pinned', size }
  // If the root cannot be read, the next round tries again.
  const root = await within(clock, TIMEOUT_MS, options, (to) => ipfs.blockGet(cid, to)).catch(() => undefined)
  return root === undefined ? { status: 'pinning' } : { status: 'pinned', size: root.length }
}
