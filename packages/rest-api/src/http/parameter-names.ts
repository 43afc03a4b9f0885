import { ClusterError, isObject } from '@cluster/interface'
import { DRY_RUN, PIN_OPTIONS } from '../contract/parameters.ts'
import { parseBooleanText } from './booleans.ts'
import { copyOf, type Query, repeatedNames } from './query.ts'

/** Finds misspelled parameters. Go ignores unknown ones, and then pins with other options than the user wants. */

const lettersOf = (name: string): string => name.replaceAll(/[-_.\s]/g, '').toLowerCase()

/** Other names for parameters: those in the JSON of a pin, and the flags of ipfs-cluster-ctl. */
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

/** The right name for each known way to write a parameter. */
export type Names = ReadonlyMap<string, string>

export function namesOf(parameters: readonly string[]): Names {
  // Kubo's `recursive=false` stands for `mode=direct`.
  const names = parameters.includes('mode') ? [...parameters, 'recursive'] : parameters
  const synonyms = Object.entries(SYNONYMS).filter(([, name]) => names.includes(name))
  return new Map([...names.map((name) => [lettersOf(name), name] as const), ...synonyms])
}
export const PIN_NAMES = namesOf(PIN_OPTIONS.map(({ name }) => name))

const bad = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

const givenTwice = (name: string): ClusterError => bad(`parameter ${name} is given twice, with different values`)

/** How other words for a parameter begin, such as `expires` or `expiration`. */
const STEMS: readonly (readonly [RegExp, string])[] = [
  [/^expir/, 'expire-in or expire-at'],
  [/^repl(ic|$)/, 'replication'],
  [/^alloc/, 'user-allocations'],
]

/** In shorter names, another letter can make another word. There only exchanged and missing letters count. */
const SLIP_LENGTH_MIN = 6

/** Both words without the letters at the start that are the same. */
function restsOf(a: string, b: string): readonly [string, string] {
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  return [a.slice(at), b.slice(at)]
}

/** Whether two letters that follow each other are exchanged. */
function isSwapOf(a: string, b: string): boolean {
  const [restA, restB] = restsOf(a, b)
  return restA.length > 1 && restA[0] === restB[1] && restA[1] === restB[0] && restA.slice(2) === restB.slice(2)
}

/** Whether two words differ by one letter, or by two letters that are exchanged. */
export function isSlipOf(a: string, b: string): boolean {
  const [restA, restB] = restsOf(a, b)
  const isOneLetter = restA.slice(1) === restB || restA === restB.slice(1) || restA.slice(1) === restB.slice(1)
  return isOneLetter || isSwapOf(a, b)
}

const isLike = (known: string, letters: string): boolean =>
  letters.length >= SLIP_LENGTH_MIN || (letters.length < known.length && known.length >= SLIP_LENGTH_MIN - 1)
    ? isSlipOf(known, letters)
    : isSwapOf(known, letters)

const meansDryRun = (letters: string): boolean => /^(is)?dry/.test(letters) || isSlipOf('dryrun', letters)

/** For requests that have no dry run. Throws BAD_REQUEST if a parameter asks for one, in any spelling. */
export function refuseDryRun(written: string, value: string): void {
  if (meansDryRun(lettersOf(written)) && parseBooleanText(value) !== false)
    throw bad(`parameter ${written}: this request has no dry run, and nothing was done: without it, the change is made`)
}

/** The right name of a parameter. Undefined if there is no similar one. Throws BAD_REQUEST if it is nearly right. */
export function nameOf(written: string, value: string, names: Names): string | undefined {
  if (written.startsWith('meta-')) return undefined
  const letters = lettersOf(written)
  const name = names.get(letters)
  if (name !== undefined) return name
  if (!names.has('dryrun')) refuseDryRun(written, value)
  else if (meansDryRun(letters)) throw bad(`unknown parameter ${written}: did you mean ${DRY_RUN.name}?`)
  const takesPinOptions = names.has('expirein')
  if (takesPinOptions && letters === 'metadata')
    throw bad(`parameter ${written}: metadata is written as meta-KEY=VALUE`)
  const like = [...names.keys()].find((known) => isLike(known, letters))
  const stem = takesPinOptions ? STEMS.find(([start]) => start.test(letters))?.[1] : undefined
  const meant = like === undefined ? stem : names.get(like)
  if (meant !== undefined) throw bad(`unknown parameter ${written}: did you mean ${meant}?`)
  return undefined
}

const isPlain = (name: string, names: Names): boolean => name.startsWith('meta-') || names.get(lettersOf(name)) === name

/**
 * Corrects the names of parameters. Known other forms are accepted. A name that is nearly right is an error,
 * BAD_REQUEST. All others are ignored, because they may be for another program.
 */
export function withPlainNames(query: Query, names: Names): Query {
  if (query.size === 0) return query
  const twice = repeatedNames(query).find((name) => name.startsWith('meta-') || nameOf(name, '', names))
  if (twice !== undefined) throw givenTwice(twice)
  if ([...query.keys()].every((name) => isPlain(name, names))) return query
  const plain = copyOf(query)
  for (const [written, value] of query) {
    if (isPlain(written, names)) continue
    const name = nameOf(written, value, names)
    if (name !== undefined) addTo(plain, name, value)
  }
  return plain
}

/** Adds a parameter. Throws BAD_REQUEST if it is there already with another value. */
export function addTo(query: Map<string, string>, name: string, value: string): void {
  const other = query.get(name)
  if (other && value && other !== value) throw givenTwice(name)
  query.set(name, other || value)
}

/** Options may also be together under one key. */
const entriesOf = (json: Readonly<Record<string, unknown>>): readonly (readonly [string, unknown])[] =>
  Object.entries(json).flatMap(([key, value]) =>
    ['options', 'pinoptions'].includes(lettersOf(key)) && isObject(value) ? Object.entries(value) : [[key, value]],
  )

const textOf = (name: string, value: unknown): string => {
  const texts = Array.isArray(value) ? value : [value]
  if (!texts.every((text) => ['string', 'number', 'boolean'].includes(typeof text)))
    throw bad(`${name} of the body: ${JSON.stringify(value)} is neither a text nor a number`)
  return texts.join()
}

/** Reads options from a JSON object. Unknown names are handled as in a query. Throws BAD_REQUEST. */
export function optionsOfJson(json: Readonly<Record<string, unknown>>): Query {
  const options = new Map<string, string>()
  for (const [key, value] of entriesOf(json)) {
    // A pin from an answer has both keys. `user_allocations` is what the user wants.
    if (value === null || (key === 'allocations' && json.user_allocations)) continue
    if (key === 'metadata' && isObject(value)) {
      for (const [name, text] of Object.entries(value)) options.set(`meta-${name}`, textOf(`metadata.${name}`, text))
      continue
    }
    const name = nameOf(key, JSON.stringify(value), PIN_NAMES)
    if (name !== undefined) addTo(options, name, textOf(key, value))
  }
  return options
}
