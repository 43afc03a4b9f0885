import type { AddedOutput, AddOptions, GlobalPinInfo, PinOptions, SizedPin } from '@cluster/interface'
import { DRY_RUN } from '../contract/parameters.ts'
import type { Route } from '../contract/route.ts'
import { ROUTES } from '../contract/routes.ts'

/**
 * Throws TypeError for unknown client options. If they were ignored, a misspelled `host` would silently send all
 * requests to the default host, the local peer.
 */
export function rejectUnknown(options: object, known: Readonly<Record<string, true>>): void {
  if (typeof options !== 'object')
    throw new TypeError(`createClient takes an object: { host: ${JSON.stringify(options)} }`)
  const unknown = Object.keys(options).filter((name) => !Object.hasOwn(known, name))
  if (unknown.length === 0) return
  throw new TypeError(`unknown client option: ${unknown.join(', ')}. Valid options: ${Object.keys(known).join(', ')}`)
}

type Keys<T> = Readonly<Record<Exclude<keyof T, keyof PinOptions>, true>>

const PIN_OPTIONS = {
  ...{ name: true, mode: true, replicationFactorMin: true, replicationFactorMax: true, shardSize: true },
  ...{ userAllocations: true, expireAt: true, metadata: true, pinUpdate: true, origins: true },
} as const satisfies Record<keyof PinOptions, true>

const ADD_OPTIONS: Keys<AddOptions> = {
  ...{ local: true, recursive: true, hidden: true, wrap: true, shard: true, noPin: true, streamChannels: true },
  ...{ progress: true, format: true, layout: true, chunker: true, rawLeaves: true, hashFunction: true },
  ...{ cidVersion: true, noCopy: true, sizeHint: true, maxFileLinks: true, hamtSizeEstimation: true },
  keepExisting: true,
}

/**
 * The properties, other than options, of the objects that the client returns (pins, statuses and the output of `add`).
 * These properties are tolerated, because callers may reuse such an object as pin options.
 */
const RESULT_KEYS: Keys<SizedPin> & Keys<GlobalPinInfo> & Keys<AddedOutput> = {
  ...{ cid: true, type: true, allocations: true, maxDepth: true, reference: true, timestamp: true, size: true },
  ...{ created: true, peerMap: true, replicas: true, bytes: true, existed: true },
}

/**
 * Throws TypeError for unknown pin or add options. For example, if `expireIn` were silently ignored, the pin would
 * never expire. `options` may also be a pin or a status that the client returned, and may contain add options and
 * `signal`.
 */
export function rejectUnknownPinOptions(options: object, call: 'pin' | 'add'): void {
  const names = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name]))
  // Detect whether `options` is a pin or status that the client returned. The keys `allocations` and `replicas` are no
  // evidence of that: a caller may have written them by mistake, meaning `userAllocations` or the replication factors.
  const isResult = names.some((name) => !['allocations', 'replicas'].includes(name) && Object.hasOwn(RESULT_KEYS, name))
  const accepted = [PIN_OPTIONS, ADD_OPTIONS, { signal: true }, isResult ? RESULT_KEYS : {}]
  const unknown = names.filter((name) => !accepted.some((known) => Object.hasOwn(known, name)))
  if (unknown.length === 0) return
  const known = Object.keys({ ...PIN_OPTIONS, ...(call === 'add' && ADD_OPTIONS) })
  throw new TypeError(`unknown ${call} option: ${unknown.join(', ')}. Valid options: ${known.join(', ')}`)
}

/** The client methods that accept `isDryRun` or always perform a dry run. */
const DRY_RUNS: ReadonlySet<string> = new Set([
  ...Object.entries<Route>(ROUTES).flatMap(([name, { query }]) => (query.includes(DRY_RUN) ? [name] : [])),
  ...['peerDrain', 'pinDryRun', 'pinPathDryRun'],
])

function rejectUnknownDryRun(call: string, options: unknown): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) return
  for (const [name, value] of Object.entries(options)) {
    if (!value || !/^(is)?[-_]?dry/i.test(name)) continue
    if (!DRY_RUNS.has(call)) throw new TypeError(`unknown option ${name}: ${call} does not support dry runs`)
    if (name !== 'isDryRun') throw new TypeError(`unknown option ${name} of ${call}: did you mean isDryRun?`)
  }
}

/**
 * Wraps the client so that a call throws TypeError for a misspelled or unsupported dry-run option, such as `dryRun`.
 * Ignoring the option would apply a change that the caller only wanted to preview.
 */
export function withDryRunCheck<Client extends object>(client: Client): Client {
  const calls = Object.entries(client).map(([name, call]) => [
    name,
    (...args: unknown[]) => {
      for (const arg of args) rejectUnknownDryRun(name, arg)
      return call(...args)
    },
  ])
  return Object.fromEntries(calls)
}
