import { readFileSync } from 'node:fs'
import { errorText } from '@cluster/interface'
import { UsageError } from './usage-error.ts'

/** Variables with secrets. `NAME_FILE` may name a file that has the value, as containers get secrets. */
const SECRET =
  /^(CLUSTER_(?:SECRET|PRIVATEKEY|CREDENTIALS|IDENTITYSEED|\w+_PRIVATEKEY|\w+_BASICAUTHCREDENTIALS|\w+_AUTHORIZATION))_FILE$/
const BYTES_MAX = 64 * 1024

type Environment = Record<string, string | undefined>

/** Sets the variables whose values are in files. Throws UsageError, which never has a value in it. */
export function readSecretFiles(env: Environment): void {
  for (const [name, path] of Object.entries(env)) {
    const variable = SECRET.exec(name)?.[1]
    if (variable === undefined || !path) continue
    if (env[variable]) throw new UsageError(`${variable} and ${name} are both set. Fix: remove one of them`)
    env[variable] = contentOf(name, path)
  }
}

function contentOf(name: string, path: string): string {
  const refuse = (why: string) => new UsageError(`${name}: ${why}. Fix: let it name a file that has the secret alone`)
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (err) {
    throw refuse(errorText(err))
  }
  if (text.length > BYTES_MAX) throw refuse(`${path} has more than ${BYTES_MAX} characters`)
  const value = text.replace(/^\ufeff/, '').trim()
  if (value === '') throw refuse(`${path} is empty`)
  return value
}

/** Other users see the words of a command in lists of processes. If a flag for a secret is among them, they are hidden. */
export function hideSecrets(name: string, words: readonly string[], flags: readonly string[]): void {
  const isSecret = (word: string) => flags.includes(/^--?([^=]+)/.exec(word)?.[1] ?? '')
  if (words.some(isSecret)) process.title = name
}
