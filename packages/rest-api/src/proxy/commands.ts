import { randomUUID } from 'node:crypto'
import type { Operations } from '@cluster/interface'
import {
  type ChangeOptions,
  type CidText,
  type Clock,
  ClusterError,
  defaultPinOptions,
  errorText,
  isClusterError,
} from '@cluster/interface'
import { mapInParallel } from '@cluster/runtime/parallel'
import type { KnownPeers } from '../http/peer-parameters.ts'
import { awaitReplicas } from './await-replicas.ts'
import { cidWriter } from './cid-base.ts'
import type { Exchange } from './exchange.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'
import { replacePin } from './pin-update.ts'
import { pipedArguments } from './piped-arguments.ts'

export interface CommandDeps {
  readonly api: Operations
  readonly knownPeers: KnownPeers
  readonly clock: Clock
  /** Options for all calls to the cluster: the requester, and a signal for the client's timeout. */
  readonly limit: ChangeOptions
}

export type Command = (exchange: Exchange, deps: CommandDeps) => Promise<void>

const pinsText = (cids: readonly string[]): string => `{"Pins":[${cids.map((cid) => `"${cid}"`).join()}]}`

/**
 * Parses an argument as a path. Error messages start with `prefix`, which names the argument in the same words as Go
 * does.
 */
const pathOf = (prefix: string, text: string): string => {
  try {
    return parseArgument(text)
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: `${prefix}: ${errorText(err)}` }, { cause: err })
  }
}

/** Maximum number of arguments that are processed concurrently. The resulting pinset changes are written in batches. */
const CONCURRENCY = 32

/** Runs `act` on each argument, and responds with the CIDs. If any argument is invalid, nothing is done. */
const forEachPath = async (exchange: Exchange, clock: Clock, act: (path: string) => Promise<CidText>) => {
  const write = cidWriter(exchange.parameters)
  const args = [...exchange.args, ...(await pipedArguments(exchange, clock))]
  if (args.length === 0) return exchange.fail(new Error('argument "ipfs-path" is required'), 400)
  const paths = args.map((arg) => pathOf('Error parsing IPFS Path', arg))
  const one = async (path: string): Promise<CidText> => {
    try {
      return await act(path)
    } catch (err) {
      if (paths.length === 1 || !isClusterError(err)) throw err
      throw new ClusterError('IPFS_FAILED', { why: `${path}: ${errorText(err)}` }, { cause: err })
    }
  }
  const cids = await mapInParallel(paths, CONCURRENCY, one)
  exchange.json(pinsText(cids.map(write)))
}

/**
 * Appends Kubo's wording to the error for a missing pin. Clients look for that wording, so that they can ignore the
 * error when they unpin a CID twice.
 */
const notPinned = (err: unknown): never => {
  if (!isClusterError(err, 'PIN_NOT_FOUND')) throw err
  throw new ClusterError('IPFS_FAILED', { why: `${errorText(err)}: not pinned or pinned indirectly` }, { cause: err })
}

/**
 * Rejects parameters that only make sense for a single IPFS daemon. `offline` is accepted, as in Go, because a
 * peer that uses this proxy as its daemon sends it.
 */
const rejectDaemonOnly = (parameters: Parameters): void =>
  parameters.rejectAll(['fast-provide-dag', 'fast-provide-wait'], 'is not supported when pinning in the cluster')

/** Handles the pinning commands that only older versions of Kubo have. */
export const refusePin: Command = async ({ parameters }) =>
  parameters.reject('pin', 'would pin on one IPFS daemon, not in the cluster: set pin=false, and then use pin/add')

/** Handles `pin/add`. The write is not cancelled when the client disconnects, since it may be committed already. */
export const pinAdd: Command = (exchange, { api, clock, limit }) => {
  const { parameters } = exchange
  rejectDaemonOnly(parameters)
  // `type` is a cluster extension that Kubo does not have.
  const isDirect = !parameters.is('recursive', true) || parameters.text('type') === 'direct'
  const options = {
    ...defaultPinOptions(),
    name: parameters.text('name') ?? '',
    mode: isDirect ? 'direct' : 'recursive',
  } as const
  const isOffline = parameters.is('offline')
  const signal = isOffline && AbortSignal.any([exchange.disconnected, ...(limit.signal ? [limit.signal] : [])])
  return forEachPath(exchange, clock, async (path) => {
    const pin = await api.pinPath(path, options, limit)
    // A peer of another cluster pins its uploads offline, and stops protecting their blocks when it gets the response.
    if (signal) await awaitReplicas(pin, { api, clock }, signal)
    return pin.cid
  })
}

export const pinRemove: Command = (exchange, { api, clock, limit }) => {
  const isAny = exchange.parameters.is('recursive', true)
  const write = exchange.args.length > 1 ? { ...limit, by: { ...exchange.requester, group: randomUUID() } } : limit
  return forEachPath(exchange, clock, async (path) => {
    if (isAny) return (await api.unpinPath(path, write).catch(notPinned)).cid
    const { cid, mode } = await api
      .pinGet(await api.resolve(path, { ...limit, searches: true }), limit)
      .catch(notPinned)
    if (mode === 'recursive') throw new ClusterError('PIN_INVALID', { why: `${cid} is pinned recursively` })
    return (await api.unpin(cid, write)).cid
  })
}

/**
 * Handles `pin/update`. Responds once the new CID is pinned, as Kubo does. If the client disconnects before that, both
 * the old and the new CID stay pinned.
 */
export const pinUpdate: Command = async (exchange, deps) => {
  const { parameters } = exchange
  const [from, to] = exchange.args
  const missing = from === undefined ? 'from-path' : to === undefined ? 'to-path' : undefined
  if (from === undefined || to === undefined) return exchange.fail(new Error(`argument "${missing}" is required`), 400)
  rejectDaemonOnly(parameters)
  const write = cidWriter(parameters)
  const fromPath = pathOf('error parsing "from-path" argument', from)
  const toPath = pathOf('error parsing "to-path" argument', to)
  const { api, limit } = deps
  const unpinsOld = parameters.is('unpin', true)
  const pinUpdate = await api.resolve(fromPath, { ...limit, searches: true })
  const signal = AbortSignal.any([exchange.disconnected, ...(limit.signal === undefined ? [] : [limit.signal])])
  const { cid } = unpinsOld
    ? await replacePin(deps, pinUpdate, toPath, signal)
    : await api.pinPath(toPath, { ...defaultPinOptions(), pinUpdate }, limit)
  exchange.json(pinsText([pinUpdate, cid].map(write)))
}
