import { type CommandOf, type StoredRequest, targetOf } from '@cluster/accounts'
import { type AbortOptions, isEverywhere, type PeerId, PinType } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { Progress, ProgressQuestion } from '../../rpc/progress.ts'
import type { AccountDeps } from '../deps.ts'
import type { ProgressReporter } from '../progress.ts'

const TIMEOUT_MS = 5_000
/** Most pins are done sooner, which saves them the log entry for `pinning`. */
const PINNING_AFTER_MS = 1_000

/** The peers' own errors can name other peers, addresses and other accounts' content. */
const NOT_FETCHED = 'the content could not be fetched or stored; the cluster keeps retrying'
const NOT_MEASURABLE =
  'the size of the content cannot be checked against the quota: its codec or hash function is not supported'

type Report = CommandOf<'report'>
type Finding = Pick<Report, 'status' | 'size' | 'error' | 'releases'>

interface Watched {
  readonly request: StoredRequest
  readonly hasByteQuota: boolean
  readonly answers: Map<PeerId, Progress>
}

/** Asks the allocated peers about requests, and returns the reports for those whose status or size has changed. */
export async function observe(
  deps: AccountDeps,
  reporter: ProgressReporter,
  requests: readonly StoredRequest[],
  options: AbortOptions,
): Promise<readonly Report[]> {
  const { self, state, store, peerSet, monitor } = deps
  const isUp = (peer: PeerId) =>
    peer === self || deps.isConnected(peer) || monitor.latest('ping').some((ping) => ping.peer === peer)
  const live = peerSet.storagePeers().filter(isUp)
  const findings = new Map<StoredRequest, Finding>()
  const asked: [Watched, readonly PeerId[]][] = []
  for (const request of requests) {
    const pin = await state.get(targetOf(request).cid)
    if (pin?.type === PinType.meta) findings.set(request, await ofSharded(deps, request, options))
    if (pin?.type !== PinType.data) continue
    const hasByteQuota = store.find(request.account)?.quota.bytes !== undefined
    asked.push([
      { request, hasByteQuota, answers: new Map() },
      live.filter((peer) => isEverywhere(pin) || pin.allocations.includes(peer)),
    ])
  }
  const needsSize = ({ request }: Watched) => !request.isSizeFinal
  await ask(
    deps,
    reporter,
    asked,
    (watched) => (watched.hasByteQuota && needsSize(watched) ? 'bound' : undefined),
    options,
  )
  const all = asked.map(([watched]) => watched)
  const toSize = all.filter((watched) => isReplicated(watched) && needsSize(watched))
  const sizing = toSize.map((watched): [Watched, PeerId[]] => [watched, holdersOf(watched).slice(0, 1)])
  await ask(deps, reporter, sizing, ({ hasByteQuota }) => (hasByteQuota ? 'measured' : 'declared'), options)
  for (const watched of all) findings.set(watched.request, findingOf(watched, deps.clock.now()))
  return [...findings].flatMap(([{ account, id, replicationFactorMin, ...known }, finding]): Report[] => {
    const isNew =
      finding.status !== known.status ||
      finding.releases ||
      (!known.isSizeFinal && (finding.size ?? 0) > (known.size ?? 0))
    return isNew ? [{ type: 'report', account, id, replicationFactorMin, ...finding }] : []
  })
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
      for (const { watched } of own) if (!watched.answers.has(peer)) watched.answers.set(peer, { status: 'queued' })
    }
  }
  await Promise.all([...byPeer].map(call))
}

/** Sorted, so that a measurement is asked of the same peer until it is done. */
const holdersOf = ({ answers }: Watched): PeerId[] =>
  [...answers].flatMap(([peer, { status }]) => (status === 'pinned' ? peer : [])).sort()

/** A request for all peers needs those that are up. */
const neededOf = ({ request: { replicationFactorMin: min }, answers }: Watched): number =>
  min < 0 ? Math.max(1, answers.size) : min

const isReplicated = (watched: Watched): boolean => holdersOf(watched).length >= neededOf(watched)

function findingOf(watched: Watched, now: number): Finding {
  const { request, hasByteQuota } = watched
  const answers = [...watched.answers.values()]
  const sizes = answers.flatMap(({ bytes }) => bytes ?? [])
  const size = sizes.length === 0 ? undefined : Math.max(...sizes)
  const sizing = answers.find((answer) => answer.sizing !== undefined)?.sizing
  if (sizing === 'impossible' && hasByteQuota) return { status: 'failed', error: NOT_MEASURABLE, releases: true }
  if (isReplicated(watched) && (request.isSizeFinal || (sizing !== undefined && sizing !== 'running')))
    return { status: 'pinned', size }
  const failed = answers.filter(({ status }) => status === 'failed').length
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
