import { targetOf } from '@cluster/accounts'
import {
  type AbortOptions,
  depthOfMode,
  IpfsPinStatus,
  isClusterError,
  type Logger,
  type Pin,
  pinOf,
  replicaOf,
  type StateReader,
} from '@cluster/interface'
import { cannotStoreReason, isSizedByRoot, sizeFromRoot } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Progress, ProgressQuestion } from '@cluster/peer-kit/rpc'
import type { ControlledTracker, ReplicaChecker } from '@cluster/replica'

const SMALL_BYTES = 4 << 20
/** The leader no longer needs a measurement that it has not asked about for this long. */
const MEASUREMENT_MS = 300_000
/** Clients stop waiting at `failed`, so the reconciler gets this long to replace a peer that cannot store the pin. */
const REPLACEMENT_MS = 30_000

export interface ProgressDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly tracker: Pick<ControlledTracker, 'status' | 'explain' | 'isRepairing'>
  readonly checker: Pick<ReplicaChecker, 'check' | 'poll'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'holdsBlocks' | 'pinLsCid' | 'acceptsAnyDag' | 'progressTimeoutMs'>
  readonly logger: Logger
}

/** The state of this peer's replica, and its size if that is asked for. */
export async function progressOf(
  deps: ProgressDeps,
  question: ProgressQuestion,
  options: AbortOptions,
): Promise<Progress> {
  const { state, tracker } = deps
  const { cid, mode } = targetOf(question)
  const stored = await state.get(cid)
  // This peer has not applied the request yet.
  if (stored === undefined || (mode === 'recursive' && stored.maxDepth >= 0)) return { status: 'queued' }
  const pin = pinOf(cid, { mode })
  const info = await tracker.status(cid, options)
  const { state: tracked } = replicaOf(info.peer, info)
  if (tracked === 'unreachable') return { status: 'queued', isUnreachable: true }
  const isRootOfPending = mode === 'direct' && stored.maxDepth < 0 && tracked !== 'pinned'
  const status = isRootOfPending && (await isPinnedDirectly(deps, pin, options)) ? 'pinned' : tracked
  const isSized = question.size !== undefined && status !== 'queued'
  const progress = isSized ? await withSize(deps, question, status, options) : { status }
  const hasFailed = status === 'failed' || (status === 'pinning' && info.attemptCount > 1)
  return hasFailed ? { ...progress, ...(await failureOf(deps, pin, status)) } : progress
}

async function failureOf(
  deps: ProgressDeps,
  { cid, mode }: Pin,
  status: Progress['status'],
): Promise<Omit<Progress, 'status'>> {
  const { ipfs, tracker } = deps
  const { lastErrorCode, blocks, stalled } = (await tracker.explain(cid)).operation ?? {}
  if (lastErrorCode === 'IPFS_NO_PROGRESS' && (status === 'failed' || stalled || !blocks))
    return { timeoutMs: ipfs.progressTimeoutMs() }
  const reason = status === 'failed' ? cannotStoreReason(lastErrorCode) : undefined
  if (reason === undefined) return {}
  if (reason !== 'rejected' || !ipfs.acceptsAnyDag()) return { timeoutMs: REPLACEMENT_MS }
  return mode === 'recursive' ? { isUndecodable: true } : {}
}

async function withSize(
  deps: ProgressDeps,
  question: ProgressQuestion,
  status: Progress['status'],
  options: AbortOptions,
): Promise<Progress> {
  const { tracker, checker, ipfs } = deps
  const { account = '', size } = question
  const { cid } = targetOf(question)
  // Reading a corrupt root would keep it in Kubo's cache, and Kubo does not overwrite a cached block.
  if (status !== 'pinned' && tracker.isRepairing(cid)) return { status }
  const isDeclared = question.mode === 'direct' || (size === 'declared' && isSizedByRoot(question.cid, -1))
  if (status === 'pinned' && size !== 'bound' && (isDeclared || !ipfs.holdsBlocks()))
    return { status, ...(await sizeByRoot(deps, question, options)) }
  const declared = await declaredSize(deps, pinOf(question.cid, { mode: question.mode }), options)
  if (status !== 'pinned') {
    const { operation } = question.mode === 'recursive' ? await tracker.explain(cid) : {}
    return { status, bytes: larger(declared, operation?.bytes) }
  }
  if (size === 'bound') return { status, bytes: declared }
  const read = await checker.poll(pinOf(cid), {
    depth: 'whole',
    priority: 'quota',
    client: account,
    isSmall: declared !== undefined && declared <= SMALL_BYTES,
    maxAgeMs: MEASUREMENT_MS,
    abandonAfterMs: MEASUREMENT_MS,
    waitMs: 0,
  })
  // A damaged replica does not count as pinned until it has been repaired, so the leader asks another peer.
  if (typeof read === 'string' || read.verdict !== 'intact') return { status, bytes: declared, sizing: 'running' }
  return { status, bytes: larger(declared, read.bytes), sizing: read.notChecked ? 'impossible' : 'done' }
}

/** A lost root is repaired before the request is confirmed. */
async function sizeByRoot(
  deps: ProgressDeps,
  question: ProgressQuestion,
  options: AbortOptions,
): Promise<Pick<Progress, 'bytes' | 'sizing'>> {
  const { ipfs, checker, logger } = deps
  const { cid, mode, size } = question
  try {
    const root = await ipfs.blockGet(cid, { ...options, isOffline: true })
    return { bytes: sizeFromRoot(cid, depthOfMode(mode), root), sizing: 'done' }
  } catch (err) {
    // A failed call says nothing about the pin, so only a quota has to wait for the size.
    if (!isClusterError(err, 'CONTENT_NOT_HERE')) return { sizing: size === 'declared' ? 'done' : 'running' }
  }
  // The only path below a wrapper leads through the requested root.
  const depth = question.isWrapped ? 'path' : 'root'
  const read = await checker
    .check(pinOf(targetOf(question).cid), { ...options, depth, priority: 'quota' })
    .catch((err: unknown) => void logger.debug('cannot recheck a missing root', { cid, err }))
  return read?.verdict === 'intact' && read.blocks > 0 ? { bytes: read.bytes, sizing: 'done' } : { sizing: 'running' }
}

/** If IPFS cannot tell, the tracker's status already says so. */
async function isPinnedDirectly(deps: ProgressDeps, pin: Pin, options: AbortOptions): Promise<boolean> {
  return (await deps.ipfs.pinLsCid(pin, options).catch(() => undefined)) === IpfsPinStatus.direct
}

async function declaredSize(deps: ProgressDeps, pin: Pin, options: AbortOptions): Promise<number | undefined> {
  const { ipfs } = deps
  if (!isSizedByRoot(pin.cid, pin.maxDepth)) return undefined
  // A root block that cannot be read leaves the size unknown.
  const root = await ipfs.blockGet(pin.cid, { ...options, isOffline: true }).catch(() => undefined)
  return root && sizeFromRoot(pin.cid, pin.maxDepth, root)
}

const larger = (a: number | undefined, b: number | undefined): number | undefined =>
  a === undefined || b === undefined ? (a ?? b) : Math.max(a, b)
