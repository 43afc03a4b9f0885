import {
  type AbortOptions,
  type CidText,
  ClusterError,
  errorText,
  isClusterError,
  type PeerId,
  type PinFault,
  type PinInfo,
  type PinsetCheck,
  PinType,
  type ReadBack,
  TrackerStatus,
  type VerifyOptions,
} from '@cluster/interface'
import { isIpfsAway } from '../ipfs-away.ts'
import { partsOf } from './cluster-dag.ts'
import type { ClusterDeps } from './deps.ts'
import { askAll } from './fan-out.ts'
import { decodePing } from './identity.ts'

/** Unless all blocks are asked for, some blocks of so many random pins are read. */
const SAMPLES = 1_000
/** Pins that are read back at the same time. */
const PARALLEL = 8
/** So many faults are named; the others are counted. */
const FAULTS_MAX = 1_000
/** How many of the pins that could not be checked are named. */
const NOT_CHECKED_EXAMPLES = 10
/** Time for one peer. To read all of its blocks can take days. */
const LIMIT_MS = 7 * 24 * 60 * 60 * 1_000

/** Lets all peers check their pins at the same time. Gives one result for each, in the order of their answers. */
export async function* verifyAll(
  deps: ClusterDeps,
  { local = false, signal, ...wanted }: VerifyOptions & AbortOptions = {},
): AsyncIterable<readonly PinsetCheck[]> {
  const { self, consensus, remote, monitor, clock, state } = deps
  const { cid } = wanted
  if (cid !== undefined && (await state.get(cid)) === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  const unanswered = (peer: PeerId, err: unknown): PinsetCheck => {
    const isGo = isClusterError(err, 'RPC_NOT_AUTHORIZED')
    const { peerName } = decodePing(monitor.latestOf('ping', peer)?.value)
    return { ...nothingYet(peer, peerName), error: isGo ? 'a Go peer cannot do this' : errorText(err) }
  }
  const ask = async (peer: PeerId, to: AbortOptions): Promise<PinsetCheck> => {
    try {
      return await (peer === self ? verifyHere(deps, wanted, to) : remote.verifyLocal(peer, wanted, to))
    } catch (err) {
      to.signal?.throwIfAborted()
      return unanswered(peer, err)
    }
  }
  const options = { clock, limitMs: LIMIT_MS, ...(signal && { signal }) }
  for await (const answer of askAll(local ? [self] : consensus.peers(), ask, options)) {
    signal?.throwIfAborted()
    yield ['value' in answer ? answer.value : unanswered(answer.peer, answer.error)]
  }
}

const nothingYet = (peer: PeerId, peername: string): PinsetCheck => ({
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

/** Compares the pins of this peer with what its IPFS has, and starts repairs. */
export async function verifyHere(
  deps: ClusterDeps,
  { cid, isWhole = false }: VerifyOptions,
  options: AbortOptions = {},
): Promise<PinsetCheck> {
  const { self, identity, state, tracker, random } = deps
  const check = nothingYet(self, identity.current.peername)
  const faults: PinFault[] = []
  const notChecked = { count: 0, examples: [] as PinFault[] }
  const isRead = (): boolean => isWhole || cid !== undefined || random.next() * state.count < SAMPLES
  const look = async (info: PinInfo): Promise<void> => {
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
    await eachOf(infos, PARALLEL, look)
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

/** The statuses of one pin. For sharded content these are the statuses of its parts. */
async function* statusesOf(deps: ClusterDeps, cid: CidText, options: AbortOptions): AsyncIterable<readonly PinInfo[]> {
  const pin = await deps.state.get(cid)
  if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  const cids = pin.type === PinType.meta ? await partsOf(deps, pin, options) : [cid]
  for (const each of cids) yield [await deps.tracker.status(each, options)]
}

interface Look {
  isRead: boolean
  isWhole: boolean
  check: PinsetCheck
  options: AbortOptions
}

interface Finding {
  readonly type: 'fault' | 'not checked'
  readonly why: string
}

/** What is wrong with a pin, or why that is not known; undefined if nothing was found. */
async function findingOf(deps: ClusterDeps, { cid, status, error }: PinInfo, look: Look): Promise<Finding | undefined> {
  const { tracker } = deps
  const hasFailed = status === TrackerStatus.unexpectedlyUnpinned || status === TrackerStatus.pinError
  const found = hasFailed || status === TrackerStatus.pinned ? await readPin(deps, cid, look) : undefined
  if (hasFailed) {
    // IPFS does not fetch a block that it has, so a corrupt one would make every attempt fail.
    if (typeof found === 'object' && found.hasCorruptBlock) await tracker.mend(cid)
    await tracker.recover(cid, look.options)
    return { type: 'fault', why: error }
  }
  if (found === undefined) return undefined
  if (typeof found === 'string') return { type: 'not checked', why: found }
  if (found.bad === 0)
    return found.notChecked === undefined ? undefined : { type: 'not checked', why: found.notChecked }
  await tracker.mend(cid)
  return { type: 'fault', why: found.why }
}

/** Returns what was read, or why reading has failed. Undefined if the pin is not among those to read. */
async function readPin(
  { state, ipfs }: ClusterDeps,
  cid: CidText,
  { isRead, isWhole, check, options }: Look,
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
    if (isIpfsAway(err)) throw err
    return `it cannot be read: ${errorText(err)}`
  }
}

/** Calls `use` with each item, `atOnce` at a time. Ends with the first error. */
async function eachOf<T>(lists: AsyncIterable<readonly T[]>, atOnce: number, use: (item: T) => Promise<void>) {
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
    await Promise.all(Array.from({ length: atOnce }, worker))
  }
}
