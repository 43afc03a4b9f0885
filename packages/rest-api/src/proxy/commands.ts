import {
  type ChangeOptions,
  type CidText,
  type Clock,
  type ClusterApi,
  ClusterError,
  defaultPinOptions,
  errorText,
  isClusterError,
} from '@cluster/interface'
import { cidWriter } from './cid-base.ts'
import type { Exchange } from './exchange.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'
import { replacePin } from './pin-update.ts'
import { pipedArguments } from './piped-arguments.ts'

export interface CommandDeps {
  readonly api: ClusterApi
  readonly clock: Clock
  /** Options for all calls to the cluster: who asks, and a signal for the time limit of the client. */
  readonly limit: ChangeOptions
}

export type Command = (exchange: Exchange, deps: CommandDeps) => Promise<void>

const pinsText = (cids: readonly string[]): string => `{"Pins":[${cids.map((cid) => `"${cid}"`).join()}]}`

/** `prefix` is the start of the error, which names the argument as Go does. */
const pathOf = (prefix: string, text: string): string => {
  try {
    return parseArgument(text)
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: `${prefix}: ${errorText(err)}` }, { cause: err })
  }
}

/** How many arguments are handled at the same time. The pinset writes them together. */
const AT_ONCE = 32

/** Runs a function for each argument, and answers with their CIDs. If one argument is not valid, nothing is done. */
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
  const cids: CidText[] = []
  for (let i = 0; i < paths.length; i += AT_ONCE)
    cids.push(...(await Promise.all(paths.slice(i, i + AT_ONCE).map(one))))
  exchange.json(pinsText(cids.map(write)))
}

/** Adds Kubo's words to the error for a missing pin. Clients that unpin twice look for them. */
const notPinned = (err: unknown): never => {
  if (!isClusterError(err, 'PIN_NOT_FOUND')) throw err
  throw new ClusterError('IPFS_FAILED', { why: `${errorText(err)}: not pinned or pinned indirectly` }, { cause: err })
}

/** Refuses parameters that only make sense for a single IPFS daemon. */
const refuseLocalOnes = (parameters: Parameters): void => {
  parameters.refuseAll(['fast-provide-dag', 'fast-provide-wait'], 'is not supported when pinning in the cluster')
  parameters.refuseAll(
    ['offline'],
    'is not supported when pinning in the cluster: its peers fetch what they are to hold',
  )
}

/** A write is not cancelled when the client disconnects, since it may be committed already. */
export const pinAdd: Command = (exchange, { api, clock, limit }) => {
  const { parameters } = exchange
  refuseLocalOnes(parameters)
  // The parameter `type` is known only to the cluster.
  const isDirect = !parameters.is('recursive', true) || parameters.text('type') === 'direct'
  const options = {
    ...defaultPinOptions(),
    name: parameters.text('name') ?? '',
    mode: isDirect ? 'direct' : 'recursive',
  } as const
  return forEachPath(exchange, clock, async (path) => (await api.pinPath(path, options, limit)).cid)
}

export const pinRemove: Command = (exchange, { api, clock, limit }) => {
  const isAny = exchange.parameters.is('recursive', true)
  return forEachPath(exchange, clock, async (path) => {
    if (isAny) return (await api.unpinPath(path, limit).catch(notPinned)).cid
    const { cid, mode } = await api.pinGet(await api.resolve(path, limit), limit).catch(notPinned)
    if (mode === 'recursive') throw new ClusterError('PIN_INVALID', { why: `${cid} is pinned recursively` })
    return (await api.unpin(cid, limit)).cid
  })
}

/**
 * Answers when the new version is pinned, as Kubo does. If the client disconnects before that, both versions stay
 * pinned.
 */
export const pinUpdate: Command = async (exchange, deps) => {
  const { parameters } = exchange
  const [from, to] = exchange.args
  const missing = from === undefined ? 'from-path' : to === undefined ? 'to-path' : undefined
  if (from === undefined || to === undefined) return exchange.fail(new Error(`argument "${missing}" is required`), 400)
  refuseLocalOnes(parameters)
  const write = cidWriter(parameters)
  const fromPath = pathOf('error parsing "from-path" argument', from)
  const toPath = pathOf('error parsing "to-path" argument', to)
  const { api, limit } = deps
  const drops = parameters.is('unpin', true)
  const pinUpdate = await api.resolve(fromPath, limit)
  const signal = AbortSignal.any([exchange.left, ...(limit.signal === undefined ? [] : [limit.signal])])
  const { cid } = drops
    ? await replacePin({ ...deps, ...(limit.by && { by: limit.by }) }, pinUpdate, toPath, signal)
    : await api.pinPath(toPath, { ...defaultPinOptions(), pinUpdate }, limit)
  exchange.json(pinsText([pinUpdate, cid].map(write)))
}
