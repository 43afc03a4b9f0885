import { closestMatch } from '@cluster/cli'
import { type Environment, VARIABLES } from './environment.ts'

/** Other variables of this program, which do not stand for a key of the file. */
const OTHER_VARIABLES = [
  ...['CLUSTER_ID', 'CLUSTER_PRIVATEKEY', 'CLUSTER_CREDENTIALS'],
  ...['CLUSTER_IDENTITYSEED', 'CLUSTER_IDENTITYINDEX', 'CLUSTER_BOOTSTRAPEXPECT'],
]

/** Variables that Kubernetes and Docker set for a service with the name `cluster` or `cluster-…`. */
const OF_A_SERVICE = /_(SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)|PORT(_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)$/

/** Variables for parts of Go that this program does not have. Compose files for both programs may set them. */
const OF_GO = /^CLUSTER_(CRDT|BADGER3?|LEVELDB|PEBBLE)_/

const letters = (words: readonly string[]): string => words.join('').replaceAll('_', '').toUpperCase()

/** Likely wrong forms of each name: with the group of its section in front, or with the group in place of the section. */
const MEANT: ReadonlyMap<string, string> = new Map(
  [...VARIABLES].flatMap(([name, { path }]) => {
    const [group = '', ...rest] = path
    const key = path.at(-1) ?? ''
    return [rest, path, [group, key]].map((words) => [letters(words), name] as const)
  }),
)

/** If a name ends with a key of this length, this is not by chance. */
const KEY_LENGTH_MIN = 8

/** Finds a key that contains `written`, with or without its last letter, or that differs from it in only a few letters. */
const likeIn = (keys: readonly string[], written: string): string | undefined =>
  keys.find((key) => key.includes(written.length > 4 ? written.slice(0, -1) : written)) ??
  closestMatch(written, keys, Math.floor(written.length / 4))

/** The right name for a wrong one. Undefined if the variable may belong to another program. */
function fixFor(name: string): string | undefined {
  const words = name.split('_').slice(1)
  const [section = '', ...others] = words
  const text = letters(words)
  const exact = MEANT.get(text)
  if (exact !== undefined) return `write ${exact}`
  const start = `CLUSTER_${section}_`
  const keys = [...VARIABLES.keys()]
    .filter((known) => known.startsWith(start))
    .map((known) => known.slice(start.length))
  if (others.length > 0 && keys.length > 0) {
    const like = likeIn(keys, others.join(''))
    return like === undefined ? `behind ${start} comes one of ${keys.join(', ')}` : `write ${start}${like}`
  }
  const key = words.at(-1) ?? ''
  const withKey = [...VARIABLES.keys()].filter((known) => known.endsWith(key))
  const like =
    (key.length >= KEY_LENGTH_MIN ? closestMatch(name, withKey, name.length) : undefined) ??
    MEANT.get(closestMatch(text, MEANT.keys(), Math.max(1, Math.floor(text.length / 5))) ?? '')
  return like && `write ${like}`
}

export const variableWarnings = (env: Environment): readonly { text: string; fix: string }[] =>
  Object.keys(env)
    .filter((name) => name.startsWith('CLUSTER_') && !VARIABLES.has(name) && !OTHER_VARIABLES.includes(name))
    .filter((name) => !name.endsWith('_FILE') || env[name.slice(0, -'_FILE'.length)] === undefined)
    .filter((name) => env[name] !== '' && !OF_A_SERVICE.test(name) && !OF_GO.test(name))
    .flatMap((name) => {
      const fix = fixFor(name)
      return fix === undefined ? [] : [{ text: `the environment variable ${name} is unknown`, fix }]
    })
