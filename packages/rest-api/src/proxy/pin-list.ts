import type { Operations } from '@cluster/interface'
import { type Clock, ClusterError, isClusterError, jsonString, type Pin, PinType } from '@cluster/interface'
import { parseCidText } from '../http/ids.ts'
import { endWithTrailers, startStream } from '../http/list-format.ts'
import { ListParameters } from '../http/list-parameters.ts'
import { LineWriter } from '../http/stream.ts'
import { awaitReplicas } from './await-replicas.ts'
import { cidWriter } from './cid-base.ts'
import type { Command, CommandDeps } from './commands.ts'
import type { Exchange } from './exchange.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'

/** How long a lookup with `require-stored` waits for a pending pin. Its client retries after the error. */
const STORED_WAIT_MS = 10_000

const FILTERS = new ListParameters(
  ['arg', 'type', 'name', 'names', 'stream', 'quiet', 'cid-base'].map((name) => ({ name, type: 'string' })),
  {
    // Short names, Kubo's global options, and options that its JavaScript client passes on.
    ignored: [
      'n',
      'q',
      's',
      't',
      'L',
      'D',
      'c',
      'h',
      'enc',
      'offline',
      'api',
      'api-auth',
      'repo-dir',
      'config',
      'config-file',
      'debug',
      'help',
      'upgrade-cidv0-in-output',
      'headers',
      'signal',
      'preload',
    ],
  },
)

/** The filters and encoders of a `pin/ls` request. */
interface Listing {
  readonly hasType: (pin: Pin) => boolean
  readonly hasName: (pin: Pin) => boolean
  /** Encodes a pin as an entry of the `Keys` object. */
  readonly entry: (pin: Pin) => string
  /** Encodes a pin as a line of a streamed list. */
  readonly line: (pin: Pin) => string
}

const listingOf = (parameters: Parameters): Listing => {
  const type = parameters.text('type') || 'all'
  if (type === 'indirect') parameters.reject('type', 'cannot be "indirect": the cluster does not track indirect pins')
  if (!['all', 'recursive', 'direct'].includes(type))
    parameters.reject('type', `cannot be ${JSON.stringify(type)}: must be direct, recursive or all`)
  const substring = parameters.text('name') ?? ''
  const withNames = parameters.is('names') || substring !== ''
  const write = cidWriter(parameters)
  return {
    hasType: ({ mode }) => type === 'all' || type === mode,
    hasName: ({ name }) => name.includes(substring),
    entry: ({ cid, mode, name }) =>
      `"${write(cid)}":{"Type":"${mode}"${withNames ? `,"Name":${jsonString(name)}` : ''}}`,
    line: ({ cid, mode, name }) =>
      `{"Cid":"${write(cid)}"${withNames && name !== '' ? `,"Name":${jsonString(name)}` : ''},"Type":"${mode}"}\n`,
  }
}

export const pinList: Command = async (exchange, deps) => {
  const { parameters, args } = exchange
  const streams = parameters.is('stream')
  const listing = listingOf(parameters)
  if (args.length > 0) {
    const pins: Pin[] = []
    const { limit, clock } = deps
    const signal =
      parameters.is('require-stored') &&
      AbortSignal.any([exchange.disconnected, ...(limit.signal ? [limit.signal] : [])])
    // The header tells this proxy from one that ignores the parameter.
    const answer = (isStored: string) => signal && exchange.res.setHeader('X-Cluster-Stored', isStored)
    const wait = { start: clock.monotonic(), maxMs: STORED_WAIT_MS, onPending: () => answer('pending') }
    answer('false')
    for (const arg of args) {
      const pin = await pinOfArgument(arg, listing, deps)
      // "Not pinned" would make the client overwrite a pending pin. No peer holds the root of shards.
      if (signal && pin.type !== PinType.meta) await awaitReplicas(pin, deps, signal, wait)
      pins.push(pin)
    }
    answer(pins.some(({ type }) => type === PinType.meta) ? 'unknown' : 'true')
    return exchange.json(
      streams ? pins.map(listing.line).join('') : `{"Keys":{${[...new Set(pins.map(listing.entry))].join()}}}`,
    )
  }
  parameters.checkFilters(FILTERS)
  const pins = wanted(deps.api.pins(PinType.all, deps.limit), listing)
  return streams ? pinLines(exchange, deps.clock, pins, listing) : pinMap(exchange, deps.clock, pins, listing)
}

async function* wanted(pins: AsyncIterable<readonly Pin[]>, { hasType, hasName }: Listing) {
  for await (const chunk of pins) yield chunk.filter((pin) => hasType(pin) && hasName(pin))
}

const pinOfArgument = async (arg: string, { hasType }: Listing, { api, limit }: CommandDeps): Promise<Pin> => {
  const cid = await cidOf(arg, api, limit)
  const pin = await api.pinGet(cid, limit).catch((err: unknown) => {
    if (!isClusterError(err, 'PIN_NOT_FOUND')) throw err
  })
  if (pin === undefined || !hasType(pin))
    throw new ClusterError('BAD_REQUEST', { why: `Error: path '${cid}' is not pinned` })
  return pin
}

/** Returns the CID for an argument of `pin/ls`. Paths are resolved; a bare CID needs no lookup. */
const cidOf = async (arg: string, api: Operations, limit: CommandDeps['limit']): Promise<string> => {
  try {
    return parseCidText(arg)
  } catch (err) {
    if (!arg.includes('/')) throw err
    return api.resolve(parseArgument(arg), limit)
  }
}

const pinLines = async (
  exchange: Exchange,
  clock: Clock,
  pins: AsyncIterable<readonly Pin[]>,
  { line }: Listing,
): Promise<void> => {
  const { res } = exchange
  startStream(res, exchange.headers())
  res.flushHeaders()
  const writer = new LineWriter(res, clock)
  const errors: unknown[] = []
  try {
    for await (const chunk of pins) {
      for (const pin of chunk) if (writer.push(line(pin))) await writer.flush()
      if (res.destroyed) return
    }
  } catch (err) {
    errors.push(err)
  }
  writer.end()
  endWithTrailers(res, errors, false)
}

/** Responses up to this length are sent in one piece with `Content-Length`, as Go does. */
const UNCHUNKED_MAX = 2048

/**
 * Writes the pins as one JSON object. Its keys are only sorted if the response is short. Closes the connection if
 * reading the pinset fails midway.
 */
const pinMap = async (
  exchange: Exchange,
  clock: Clock,
  pins: AsyncIterable<readonly Pin[]>,
  { entry }: Listing,
): Promise<void> => {
  const { res } = exchange
  const writer = new LineWriter(res, clock)
  const head: string[] = []
  let length = 0
  try {
    for await (const chunk of pins) {
      for (const text of chunk.map(entry)) {
        length += text.length
        if (length <= UNCHUNKED_MAX) {
          head.push(text)
          continue
        }
        if (!res.headersSent) {
          res.writeHead(200, exchange.headers())
          writer.push(`{"Keys":{${head.join()}`)
        }
        if (writer.push(`,${text}`)) await writer.flush()
      }
      if (res.destroyed) return
    }
  } catch (err) {
    if (!res.headersSent) throw err
    return void res.destroy()
  }
  if (!res.headersSent) return exchange.json(`{"Keys":{${head.sort().join()}}}`)
  writer.push('}}')
  writer.end()
  res.end()
}
