import { badRequest, type ClusterError, isObject } from '@cluster/interface'
import { DRY_RUN, PIN_OPTIONS } from '@cluster/interface/api'
import { parseBooleanText } from './booleans.ts'
import { copyOf, parseQuery, type Query, repeatedNames } from './query.ts'
import { parseRequestJson } from './request-json.ts'

/**
 * This module detects misspelled query parameters. Go ignores unknown parameters, so a typo creates a pin with options
 * that the user did not intend.
 */

export const normalize = (name: string): string => name.replaceAll(/[-_.\s]/g, '').toLowerCase()

/**
 * Accepted aliases of query parameters. The aliases come from the JSON keys of a pin and the flags of ipfs-cluster-ctl.
 */
const SYNONYMS: Readonly<Record<string, string>> = {
  replicas: 'replication',
  replicationfactor: 'replication',
  replicationfactormin: 'replication-min',
  replicationfactormax: 'replication-max',
  rmin: 'replication-min',
  rmax: 'replication-max',
  allocations: 'user-allocations',
  allocs: 'user-allocations',
  wrap: 'wrap-with-directory',
}

/** Maps each accepted spelling of a parameter, normalized, to its canonical name. */
export type Names = ReadonlyMap<string, string>

export function namesOf(parameters: readonly string[]): Names {
  // A route that accepts `mode` also accepts Kubo's `recursive`, since `recursive=false` stands for `mode=direct`.
  const names = parameters.includes('mode') ? [...parameters, 'recursive'] : parameters
  const synonyms = Object.entries(SYNONYMS).filter(([, name]) => names.includes(name))
  return new Map([...names.map((name) => [normalize(name), name] as const), ...synonyms])
}
export const PIN_NAMES = namesOf(PIN_OPTIONS.map(({ name }) => name))

export const givenTwice = (name: string): ClusterError =>
  badRequest(`parameter ${name} is given twice, with different values`)

/**
 * Patterns for wrong parameter names that users often guess, such as `expires`. Each entry also has the correct name to
 * suggest. The suggestion is only made if the route accepts the parameter in `requires`.
 */
const STEMS: readonly (readonly [prefix: RegExp, suggestion: string, requires: string])[] = [
  [/^expir/, 'expire-in or expire-at', 'expirein'],
  [/^repl(ic|$)/, 'replication', 'expirein'],
  [/^alloc/, 'user-allocations', 'expirein'],
  [/^ful/, 'full', 'full'],
  [/^keep/, 'keep, or is this client older than the peer', 'keep'],
]

/**
 * If a parameter name has at least this many letters, any one-letter difference from a known name counts as a typo. In
 * shorter names, a changed letter may form a different word, so only swapped and missing letters count.
 */
const TYPO_LENGTH_MIN = 6

/** Strips the common prefix from both strings. */
function stripCommonPrefix(a: string, b: string): readonly [string, string] {
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  return [a.slice(at), b.slice(at)]
}

/** Whether the strings differ only by two adjacent letters being swapped. */
function isSwapOf(a: string, b: string): boolean {
  const [restA, restB] = stripCommonPrefix(a, b)
  return restA.length > 1 && restA[0] === restB[1] && restA[1] === restB[0] && restA.slice(2) === restB.slice(2)
}

/** Whether the strings differ by one letter, or by a swap of adjacent letters. */
export function isTypoOf(a: string, b: string): boolean {
  const [restA, restB] = stripCommonPrefix(a, b)
  const isOneLetter = restA.slice(1) === restB || restA === restB.slice(1) || restA.slice(1) === restB.slice(1)
  return isOneLetter || isSwapOf(a, b)
}

const isLike = (known: string, letters: string): boolean =>
  letters.length >= TYPO_LENGTH_MIN || (letters.length < known.length && known.length >= TYPO_LENGTH_MIN - 1)
    ? isTypoOf(known, letters)
    : isSwapOf(known, letters)

const meansDryRun = (letters: string): boolean => /^(is)?dry/.test(letters) || isTypoOf('dryrun', letters)

/**
 * Throws BAD_REQUEST if a parameter asks for a dry run, in any spelling. Used on routes that do not support dry runs.
 */
export function rejectDryRun(written: string, value: string): void {
  if (meansDryRun(normalize(written)) && parseBooleanText(value) !== false)
    throw badRequest(
      `parameter ${written}: this request does not support dry runs, so nothing was done; remove it to apply the change`,
    )
}

const METADATA_NAME = /^(?:meta-(.+)|meta(?:data)?(?:\[([^\]]+)\]|\.(.+)))$/s

/** Returns `meta-KEY` for that name, and for `meta[KEY]` and `meta.KEY`, as which query libraries encode an object. */
export function metadataNameOf(written: string): string | undefined {
  const [, ...keys] = METADATA_NAME.exec(written) ?? []
  return keys.length === 0 ? undefined : `meta-${keys.join('')}`
}

/**
 * Returns the canonical name of a parameter, or undefined if it resembles no known parameter. Throws BAD_REQUEST for a
 * likely typo.
 */
export function nameOf(written: string, value: string, names: Names): string | undefined {
  if (written.startsWith('meta-')) return undefined
  const letters = normalize(written)
  const takesPinOptions = names.has('expirein')
  const name = (takesPinOptions ? metadataNameOf(written) : undefined) ?? names.get(letters)
  if (name !== undefined) return name
  if (!names.has('dryrun')) rejectDryRun(written, value)
  else if (meansDryRun(letters)) throw badRequest(`unknown parameter ${written}: did you mean ${DRY_RUN.name}?`)
  if (takesPinOptions && /^meta(data)?($|\[)/.test(letters))
    throw badRequest(`parameter ${written}: pass metadata as meta-KEY=VALUE`)
  const like = names.keys().find((known) => isLike(known, letters))
  const stem = STEMS.find(([prefix, , requires]) => names.has(requires) && prefix.test(letters))?.[1]
  const meant = like === undefined ? stem : names.get(like)
  if (meant !== undefined) throw badRequest(`unknown parameter ${written}: did you mean ${meant}?`)
  return undefined
}

const isCanonical = (name: string, names: Names): boolean =>
  name.startsWith('meta-') || names.get(normalize(name)) === name

/**
 * Canonicalizes parameter names. Known aliases are accepted, and likely typos throw BAD_REQUEST. Other names are
 * ignored, because they may be meant for another program.
 */
export function withCanonicalNames(query: Query, names: Names): Query {
  if (query.size === 0) return query
  const twice = repeatedNames(query).find((name) => name.startsWith('meta-') || nameOf(name, '', names))
  if (twice !== undefined) throw givenTwice(twice)
  if (query.keys().every((name) => isCanonical(name, names))) return query
  const canonical = copyOf(query)
  for (const [written, value] of query) {
    if (isCanonical(written, names)) continue
    const name = nameOf(written, value, names)
    if (name !== undefined) addTo(canonical, name, value)
  }
  return canonical
}

/** Adds a parameter. Throws BAD_REQUEST if it is already set to a different value. */
export function addTo(query: Map<string, string>, name: string, value: string): void {
  const other = query.get(name)
  if (other && value && other !== value) throw givenTwice(name)
  query.set(name, other || value)
}

/** Returns the entries of a JSON body, including those nested under an `options` or `pin_options` key. */
const entriesOf = (json: Readonly<Record<string, unknown>>): readonly (readonly [string, unknown])[] =>
  Object.entries(json).flatMap(([key, value]) =>
    ['options', 'pinoptions'].includes(normalize(key)) && isObject(value) ? Object.entries(value) : [[key, value]],
  )

const textOf = (name: string, value: unknown): string => {
  const texts = Array.isArray(value) ? value : [value]
  if (!texts.every((text) => ['string', 'number', 'boolean'].includes(typeof text)))
    throw badRequest(`${name} in the body: ${JSON.stringify(value)} is not a string or a number`)
  return texts.join()
}

/**
 * Reads options from a JSON object. Likely typos throw BAD_REQUEST, as in a query. Other unknown keys, and metadata
 * without a key, are passed to `onUnknown`.
 */
export function optionsOfJson(json: Readonly<Record<string, unknown>>, onUnknown?: (key: string) => void): Query {
  const options = new Map<string, string>()
  for (const [key, value] of entriesOf(json)) {
    // Skip `allocations` if `user_allocations` is set. A pin copied from a response has both keys, and only
    // `user_allocations` is the user's choice.
    if (value === null || (key === 'allocations' && json.user_allocations)) continue
    // `meta` is the name in the Pinning Service API.
    if (/^meta(data)?$/i.test(key)) {
      if (!isObject(value)) throw badRequest(`${key} in the body must be an object, such as {"KEY":"VALUE"}`)
      if (Object.hasOwn(value, '')) onUnknown?.(`${key}.`)
      for (const [name, text] of Object.entries(value)) addTo(options, `meta-${name}`, textOf(`${key}.${name}`, text))
      continue
    }
    const name = metadataNameOf(key) ?? nameOf(key, JSON.stringify(value), PIN_NAMES)
    if (name === undefined) onUnknown?.(key)
    else addTo(options, name, textOf(key, value))
  }
  return options
}

/** The parameters in a JSON or form body. */
export function entriesOfBody(body: string): Iterable<readonly [string, unknown]> {
  try {
    const json = parseRequestJson(body)
    return isObject(json) ? Object.entries(json) : []
  } catch (err) {
    if (!(err instanceof SyntaxError)) throw err
    // The body is not JSON, so try to parse it as a URL-encoded form.
    return parseQuery(body.trim())
  }
}
