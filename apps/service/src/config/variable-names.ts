import { closestMatch } from '@cluster/cli'
import { type Environment, VARIABLES } from './environment.ts'

/** Our environment variables that do not correspond to a key of service.json. */
const OTHER_VARIABLES = [
  'CLUSTER_ID',
  'CLUSTER_PRIVATEKEY',
  'CLUSTER_CREDENTIALS',
  'CLUSTER_JOINTOKEN',
  'CLUSTER_JOINTOKEN_FILE',
  'CLUSTER_IDENTITYSEED',
  'CLUSTER_IDENTITYINDEX',
  'CLUSTER_BOOTSTRAPEXPECT',
  'CLUSTER_INVITESEEDED',
]

/** Variables that Kubernetes and Docker set for a service named `cluster` or `cluster-…`. */
const SERVICE_LINK = /_(SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)|PORT(_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)$/

/**
 * Matches the variables for Go components that this implementation does not have. A Compose file that is used with both
 * implementations may set them.
 */
const GO_ONLY = /^CLUSTER_(BADGER3?|LEVELDB|PEBBLE)_/

const letters = (words: readonly string[]): string => words.join('').replaceAll('_', '').toUpperCase()

/**
 * Maps likely misspellings of a variable to its correct name. A correct name contains the section of service.json but
 * not the top-level key above it, as in CLUSTER_RAFT_…. Users often write both (CLUSTER_CONSENSUS_RAFT_…) or only the
 * top-level key.
 */
const CORRECTIONS: ReadonlyMap<string, string> = new Map(
  [...VARIABLES].flatMap(([name, { path }]) => {
    const [group = '', ...rest] = path
    const key = path.at(-1) ?? ''
    return [rest, path, [group, key]].map((words) => [letters(words), name] as const)
  }),
)

/**
 * An unknown environment variable is reported as a typo if its name ends with a key of service.json. Only keys with at
 * least this many characters count, because shorter keys could match by coincidence.
 */
const KEY_LENGTH_MIN = 8

/**
 * Returns the key that the user probably meant by `written`. First looks for a key that contains `written`, ignoring
 * the last letter of `written` if it has more than four. Then looks for a key within a small edit distance.
 */
const similarKey = (keys: readonly string[], written: string): string | undefined =>
  keys.find((key) => key.includes(written.length > 4 ? written.slice(0, -1) : written)) ??
  closestMatch(written, keys, Math.floor(written.length / 4))

/** Suggests a fix for an unknown variable name. Returns undefined if the variable may belong to another program. */
function fixFor(name: string): string | undefined {
  const words = name.split('_').slice(1)
  const [section = '', ...others] = words
  const text = letters(words)
  const exact = CORRECTIONS.get(text)
  if (exact !== undefined) return `use ${exact}`
  const start = `CLUSTER_${section}_`
  const keys = [...VARIABLES.keys()]
    .filter((known) => known.startsWith(start))
    .map((known) => known.slice(start.length))
  if (others.length > 0 && keys.length > 0) {
    const suggestion = similarKey(keys, others.join(''))
    return suggestion === undefined
      ? `${start} must be followed by one of ${keys.join(', ')}`
      : `use ${start}${suggestion}`
  }
  const key = words.at(-1) ?? ''
  const withKey = [...VARIABLES.keys()].filter((known) => known.endsWith(key))
  const suggestion =
    (key.length >= KEY_LENGTH_MIN ? closestMatch(name, withKey, name.length) : undefined) ??
    CORRECTIONS.get(closestMatch(text, CORRECTIONS.keys(), Math.max(1, Math.floor(text.length / 5))) ?? '')
  return suggestion && `use ${suggestion}`
}

export const variableWarnings = (env: Environment): readonly { text: string; fix: string }[] =>
  Object.keys(env)
    .filter((name) => name.startsWith('CLUSTER_') && !VARIABLES.has(name) && !OTHER_VARIABLES.includes(name))
    .filter((name) => !name.endsWith('_FILE') || env[name.slice(0, -'_FILE'.length)] === undefined)
    .filter((name) => !SERVICE_LINK.test(name) && !GO_ONLY.test(name))
    .flatMap((name) => {
      const fix = fixFor(name)
      return fix === undefined ? [] : [{ text: `the environment variable ${name} is unknown`, fix }]
    })

/** Warns about variables whose section is missing. `ignored` maps each of them to that section. */
export const ignoredWarnings = (ignored: ReadonlyMap<string, string>): readonly { text: string; fix: string }[] =>
  [...ignored].map(([name, section]) => ({
    text: `the environment variable ${name} has no effect: the configuration has no section ${section}`,
    fix: section.startsWith('consensus.')
      ? `unset ${name}, or choose that mode with \`init --consensus ${section.slice('consensus.'.length)}\` (docs/operations/consensus.md)`
      : `add the section, or unset ${name}`,
  }))
