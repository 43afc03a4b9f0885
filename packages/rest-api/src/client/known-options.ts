import type { AddedOutput, AddOptions, GlobalPinInfo, PinOptions, SizedPin } from '@cluster/interface'

/**
 * Throws TypeError for options that do not exist. With a misspelt `host`, all requests would go to the peer on this
 * machine.
 */
export function refuseUnknown(options: object, known: Readonly<Record<string, true>>): void {
  if (typeof options !== 'object')
    throw new TypeError(`createClient takes an object: { host: ${JSON.stringify(options)} }`)
  const unknown = Object.keys(options).filter((name) => !Object.hasOwn(known, name))
  if (unknown.length === 0) return
  throw new TypeError(`unknown option of the client: ${unknown.join(', ')}. There are ${Object.keys(known).join(', ')}`)
}

type Keys<T> = Readonly<Record<Exclude<keyof T, keyof PinOptions>, true>>

const PIN_OPTIONS = {
  ...{ name: true, mode: true, replicationFactorMin: true, replicationFactorMax: true, shardSize: true },
  ...{ userAllocations: true, expireAt: true, metadata: true, pinUpdate: true, origins: true },
} as const satisfies Record<keyof PinOptions, true>

const ADD_OPTIONS: Keys<AddOptions> = {
  ...{ local: true, recursive: true, hidden: true, wrap: true, shard: true, noPin: true, streamChannels: true },
  ...{ progress: true, format: true, layout: true, chunker: true, rawLeaves: true, hashFunction: true },
  ...{ cidVersion: true, noCopy: true, sizeHint: true },
}

/** The other keys of values that the client returns, and that have the type of options. */
const OF_ANSWERS: Keys<SizedPin> & Keys<GlobalPinInfo> & Keys<AddedOutput> = {
  ...{ cid: true, type: true, allocations: true, maxDepth: true, reference: true, timestamp: true, size: true },
  ...{ created: true, peerMap: true, replicas: true, bytes: true },
}

/**
 * Throws TypeError for options of a pin or an add that do not exist: with `expireIn`, the pin would never expire. A whole
 * pin, a status, the options of an add, and an object that also serves as the options of the call are accepted.
 */
export function refuseUnknownPinOptions(options: object, call: 'pin' | 'add'): void {
  const names = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name]))
  // On their own, these two are mistakes for `userAllocations` and the replication factors.
  const isAnswer = names.some((name) => !['allocations', 'replicas'].includes(name) && Object.hasOwn(OF_ANSWERS, name))
  const accepted = [PIN_OPTIONS, ADD_OPTIONS, { signal: true }, isAnswer ? OF_ANSWERS : {}]
  const unknown = names.filter((name) => !accepted.some((known) => Object.hasOwn(known, name)))
  if (unknown.length === 0) return
  const known = Object.keys({ ...PIN_OPTIONS, ...(call === 'add' && ADD_OPTIONS) })
  throw new TypeError(`unknown ${call} option: ${unknown.join(', ')}. There are ${known.join(', ')}`)
}

/** The calls that take `isDryRun`, and those that are a dry run themselves. */
const DRY_RUNS: ReadonlySet<string> = new Set([
  ...['restore', 'bulk', 'undo', 'peerDrain', 'rebalance'],
  ...['pinDryRun', 'pinPathDryRun'],
])

function refuseDryRun(call: string, options: unknown): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) return
  for (const [name, value] of Object.entries(options)) {
    if (!value || !/^(is)?[-_]?dry/i.test(name)) continue
    if (!DRY_RUNS.has(call)) throw new TypeError(`unknown option ${name}: ${call} has no dry run`)
    if (name !== 'isDryRun') throw new TypeError(`unknown option ${name} of ${call}: did you mean isDryRun?`)
  }
}

/** Makes each call throw TypeError for an option such as `dryRun`, which it would ignore and make the change. */
export function withDryRunCheck<Client extends object>(client: Client): Client {
  const calls = Object.entries(client).map(([name, call]) => [
    name,
    (...args: unknown[]) => {
      for (const arg of args) refuseDryRun(name, arg)
      return call(...args)
    },
  ])
  return Object.fromEntries(calls)
}
