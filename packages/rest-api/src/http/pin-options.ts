import {
  type CidText,
  type Clock,
  ClusterError,
  defaultPinOptions,
  errorText,
  type PinMode,
  type PinOptions,
  parseDuration,
  parseTypedTime,
} from '@cluster/interface'
import { booleanIn } from './booleans.ts'
import { parseCidText, parseOrigin } from './ids.ts'
import { isTypoOf } from './parameter-names.ts'
import { NO_KNOWN_PEERS, parseAllocations } from './peer-parameters.ts'
import type { Query } from './query.ts'

const fail = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why })
}

const INT = /^[+-]?\d+$/
const peersIn = (text: string, name: string): number => {
  const value = Number(text)
  if (INT.test(text) && Number.isSafeInteger(value)) return value
  return fail(`parameter ${name} invalid: ${JSON.stringify(text)} is not a number of peers, such as 2, or -1 for all`)
}
const bytesIn = (text: string): bigint =>
  /^\d{1,20}$/.test(text) && BigInt(text) < 1n << 64n
    ? BigInt(text)
    : fail(`parameter shard_size is invalid: ${JSON.stringify(text)} is not a number of bytes, such as 104857600`)

export const goTimeError = (text: string): string =>
  `parsing time ${JSON.stringify(text)} as "2006-01-02T15:04:05Z07:00": cannot parse ${JSON.stringify(text)} as "2006"`

const expireAtOf = (query: Query, clock: Clock): bigint | undefined => {
  const at = query.get('expire-at')
  if (at) {
    const time =
      parseTypedTime(at, 'utc') ??
      fail(`expire-at cannot be parsed: ${goTimeError(at)}: expected a time such as 2030-12-31T23:59:59Z`)
    // Both Go's zero time and the Unix epoch mean that the pin never expires (docs/internals/go/rest.md#json).
    return time === 'zero' || time === 0n ? undefined : time
  }
  const duration = query.get('expire-in')
  if (!duration) return undefined
  const ms =
    parseDuration(duration) ??
    fail(
      `expire-in cannot be parsed: time: invalid duration ${JSON.stringify(duration)}: expected a duration such as 1h30m`,
    )
  if (ms < 1000) return fail(`expire-in duration too short: ${duration} is less than 1s`)
  return BigInt(clock.now()) * 1_000_000n + BigInt(Math.round(ms * 1e6))
}

const listOf = (query: Query, name: string): readonly string[] => {
  const text = query.get(name)
  return text ? text.split(',') : []
}

/** Reads metadata. If a key is repeated, the first value is used. */
export const metadataOf = (query: Query): Record<string, string> =>
  Object.fromEntries(
    [...query]
      .filter(([name]) => name.startsWith('meta-') && name !== 'meta-')
      .map(([name, value]) => [name.slice(5), value]),
  )

const updateOf = (query: Query): CidText | undefined => {
  const text = query.get('pin-update')
  if (!text) return undefined
  try {
    return parseCidText(text)
  } catch (err) {
    return fail(`error decoding update option parameter: ${errorText(err)}`)
  }
}

/**
 * Parses the pin mode. As in Go, an unknown mode means recursive. Two exceptions avoid pinning a whole DAG by accident:
 * a misspelling of "direct" is rejected, and Kubo's `recursive=false` selects direct mode.
 */
const modeOf = (query: Query): PinMode => {
  const text = query.get('mode') || (booleanIn(query, 'recursive') === false ? 'direct' : '')
  const mode = text.toLowerCase()
  if (mode === 'direct') return mode
  if (isTypoOf('direct', mode)) fail(`mode cannot be ${JSON.stringify(text)}: did you mean direct?`)
  return 'recursive'
}

/**
 * Parses pin options from a query (docs/internals/go/rest.md#pin-options). Throws BAD_REQUEST with Go's message, followed by the
 * expected format.
 */
export const parsePinOptions = (query: Query, clock: Clock, peers = NO_KNOWN_PEERS): PinOptions => {
  if (query.size === 0) return defaultPinOptions()
  const both = query.get('replication')
  const factor = (name: string): number => {
    const text = both || query.get(name)
    return text ? peersIn(text, both ? 'replication-min' : name) : 0
  }
  const shardSize = query.get('shard-size')
  return {
    name: query.get('name') ?? '',
    mode: modeOf(query),
    replicationFactorMin: factor('replication-min'),
    replicationFactorMax: factor('replication-max'),
    shardSize: shardSize ? bytesIn(shardSize) : 0n,
    userAllocations: parseAllocations(listOf(query, 'user-allocations'), peers),
    expireAt: expireAtOf(query, clock),
    metadata: metadataOf(query),
    pinUpdate: updateOf(query),
    origins: listOf(query, 'origins').map(parseOrigin),
  }
}
