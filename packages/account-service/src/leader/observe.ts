import { type CommandOf, type StoredRequest, targetOf } from '@cluster/accounts'
import { type AbortOptions, ADMIN_ACCOUNT, type PeerId, type Pin, PinType, type Replication } from '@cluster/interface'
import { isRaw, isSizedByRoot } from '@cluster/peer-kit'
import type { Progress, ProgressQuestion } from '@cluster/peer-kit/rpc'
import { within } from '@cluster/runtime'
import type { AccountDeps } from '../deps.ts'
import type { Inquiry } from '../ports.ts'
import { ageOf } from './request-age.ts'

const TIMEOUT_MS = 5_000
/** Most pins are done sooner, which saves them the log entry for `pinning`. */
const PINNING_AFTER_MS = 1_000

/** The peers' own errors can name other peers, addresses and other accounts' content. */
const NOT_FETCHED = 'the content could not be fetched or stored; the cluster keeps retrying'
const NOT_DECODABLE =
  'the content cannot be pinned recursively: a block is invalid, or its codec or hash function is not supported'

type Report = CommandOf<'report'>
type Finding = Pick<Report, 'status' | 'size' | 'error' | 'releases'>

/**
 * The requests of one account whose blocks a peer reads in this round. The next round asks about them first. A peer
 * keeps only so many results, so further reads would be lost before a sweep through a long backlog returns to them.
 */
export interface Reads {
  readonly ids: string[]
  readonly max: number
}

export interface Pending {
  readonly request: StoredRequest
  readonly reads: Reads
}

interface Asked extends Pending {
  readonly pin: Pin
  readonly ageMs: number
  /** Whether the size has yet to be checked against a quota. */
  readonly checksQuota: boolean
  /** Including those that are down. */
  readonly allocated: readonly PeerId[]
}

interface Watched extends Asked {
  readonly answers: ReadonlyMap<PeerId, Progress>
  readonly status: Replication['status']
}

/** Asks the allocated peers about requests, and returns the reports for those whose status or size has changed. */
export async function observe(
  deps: AccountDeps,
  pending: readonly Pending[],
  options: AbortOptions,
): Promise<readonly Report[]> {
  const { state, store, holdings } = deps
  const findings = new Map<StoredRequest, Finding>()
  const asked: Asked[] = []
  for (const { request, reads } of pending) {
    const pin = await state.get(targetOf(request).cid)
    if (pin?.type === PinType.meta) findings.set(request, await ofSharded(deps, request, options))
    if (pin?.type !== PinType.data) continue
    const checksQuota = !request.isSizeFinal && store.find(request.account)?.quota.bytes !== undefined
    const allocated = holdings.verdicts.expectedPeers(pin)
    asked.push({ request, reads, pin, ageMs: ageOf(deps, request), checksQuota, allocated })
  }
  const inquiry = holdings.ask(options)
  const up = holdings.verdicts.reachable('up')
  const reported = await inquiry.reported(
    asked.map(({ request, checksQuota, allocated }) => ({
      question: questionOf(request, checksQuota ? 'bound' : undefined),
      peers: allocated.filter((peer) => up.has(peer)),
    })),
  )
  const all = asked.map((each, i): Watched => {
    const answers = reported[i] ?? new Map<PeerId, Progress>()
    const rules = { minimum: each.request.replicationFactorMin, ageMs: each.ageMs }
    return { ...each, answers, status: holdings.verdicts.byProgress(each.pin, answers, rules).status }
  })
  const confirmed = await confirm(inquiry, all)
  for (const watched of all) findings.set(watched.request, findingOf(watched, confirmed.get(watched)))
  return [...findings].flatMap(([{ account, id, replicationFactorMin, ...known }, finding]): Report[] => {
    const isNew =
      finding.status !== known.status ||
      finding.releases ||
      (!known.isSizeFinal && (finding.size ?? 0) > (known.size ?? 0))
    return isNew ? [{ type: 'report', account, id, replicationFactorMin, ...finding }] : []
  })
}

const isByAdmin = ({ account, isRestored }: StoredRequest): boolean => account === ADMIN_ACCOUNT || isRestored === true

/**
 * Whether a peer has to read all blocks. The sizes in a root block are only the author's claim, and an account's usage
 * must be right even if it gets a quota later.
 */
function needsRead({ request, checksQuota }: Watched): boolean {
  const { cid, mode, isSizeFinal } = request
  if (mode === 'direct' || isSizeFinal) return false
  return checksQuota || (isByAdmin(request) ? !isSizedByRoot(cid, -1) : !isRaw(cid))
}

/** Returns false if the request has to wait for the account's other reads. */
function admit(watched: Watched): boolean {
  const { request, reads } = watched
  if (!needsRead(watched)) return true
  if (reads.ids.length >= reads.max) return false
  reads.ids.push(request.id)
  return true
}

/** Sizes the replicated requests, and returns the final answers for those whose size is known. */
async function confirm(inquiry: Inquiry, all: readonly Watched[]): Promise<ReadonlyMap<Watched, Progress>> {
  const confirmed = new Map<Watched, Progress>()
  const sizing: Watched[] = []
  for (const watched of all.filter(({ status }) => status === 'pinned').filter(admit))
    if (watched.request.isSizeFinal) confirmed.set(watched, { status: 'pinned' })
    else sizing.push(watched)
  const reported = await inquiry.reported(
    sizing.map((watched) => ({
      question: questionOf(watched.request, watched.checksQuota || needsRead(watched) ? 'measured' : 'declared'),
      peers: holdersOf(watched).slice(0, 1),
    })),
  )
  for (const [i, watched] of sizing.entries()) {
    const [answer] = reported[i]?.values() ?? []
    if (answer?.sizing && answer.sizing !== 'running') confirmed.set(watched, answer)
  }
  return confirmed
}

function questionOf({ account, cid, mode, isWrapped }: StoredRequest, size: ProgressQuestion['size']) {
  return { account, cid, mode, isWrapped, size }
}

/** Sorted, so that a measurement is asked of the same peer until it is done. */
const holdersOf = ({ answers }: Watched): PeerId[] =>
  [...answers].flatMap(([peer, { status }]) => (status === 'pinned' ? peer : [])).sort()

/**
 * Content that the cluster cannot decode has no known size, and would block garbage collection on embedded nodes. All
 * peers have the same decoders, so one answer decides, whatever the allocation. Content that was pinned once is kept,
 * and so is an administrator's if Kubo may hold it.
 */
function isUndecodable({ request, allocated, answers, checksQuota }: Watched, confirmed?: Progress): boolean {
  if (request.isSizeFinal) return false
  if (confirmed !== undefined) return confirmed.sizing === 'impossible' && (checksQuota || !isByAdmin(request))
  const count = allocated.filter((peer) => answers.get(peer)?.isUndecodable).length
  return count > 0 && (!isByAdmin(request) || count === allocated.length)
}

function findingOf(watched: Watched, confirmed: Progress | undefined): Finding {
  if (isUndecodable(watched, confirmed)) return { status: 'failed', error: NOT_DECODABLE, releases: true }
  const { request, status } = watched
  const answers = [...watched.answers.values()]
  const sizes = [...answers, confirmed].flatMap((answer) => answer?.bytes ?? [])
  const size = sizes.length === 0 ? undefined : Math.max(...sizes)
  if (confirmed !== undefined) return { status: 'pinned', size }
  // The status stays `failed` through the retries, instead of changing with each attempt, until a peer has the content.
  const isStillFailed = request.status === 'failed' && holdersOf(watched).length === 0
  if (isStillFailed || status === 'failed') return { status: 'failed', error: NOT_FETCHED, size }
  const hasBegun = request.status === 'failed' || (status !== 'queued' && watched.ageMs >= PINNING_AFTER_MS)
  return { status: hasBegun ? 'pinning' : request.status, size }
}

/** An administrator has added this CID in shards. The cluster's own add has established its size. */
async function ofSharded(deps: AccountDeps, { cid, mode }: StoredRequest, options: AbortOptions): Promise<Finding> {
  const { status, ipfs, clock } = deps
  const { replication, size } = await status.status(cid, options)
  if (replication?.status !== 'pinned') return { status: 'pinning' }
  if (mode === 'recursive') return { status: 'pinned', size }
  // If the root cannot be read, the next round tries again.
  const root = await within(clock, TIMEOUT_MS, options, (to) => ipfs.blockGet(cid, to)).catch(() => undefined)
  return root === undefined ? { status: 'pinning' } : { status: 'pinned', size: root.length }
}
