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

/** The client methods that accept `isDryRun` or always perform a dry run. */
const DRY_RUNS: ReadonlySet<string> = new Set([
  ...Object.entries<Route>(ROUTES).flatMap(([name, { query }]) => (query.includes(DRY_RUN) ? [name] : [])),
  'peerDrain',
  'pinDryRun',
  'pinPathDryRun',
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
