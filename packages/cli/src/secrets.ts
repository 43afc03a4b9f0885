import { closeSync, openSync, readSync } from 'node:fs'
import { errorText } from '@cluster/interface'
import { decodeText } from '@cluster/runtime/text'
import { UsageError } from './usage-error.ts'

/**
 * Matches the `NAME_FILE` form of environment variables that hold secrets. Such a variable names a file that contains
 * the secret, as is usual in containers.
 */
const SECRET =
  /^(IPFS_CLUSTER_TOKEN|CLUSTER_(?:SECRET|PRIVATEKEY|CREDENTIALS|IDENTITYSEED|WEBHOOKS|\w+_PRIVATEKEY|\w+_BASICAUTHCREDENTIALS|\w+_AUTHORIZATION|\w+API_HEADERS))_FILE$/
const BYTES_MAX = 64 * 1024

export type Environment = Record<string, string | undefined>

/** Settings lose their surrounding whitespace and quotes, so such a text is empty too. */
export const isBlank = (text: string): boolean => /^(["']?)\s*\1$/.test(text.trim())

/**
 * For each `NAME_FILE` environment variable of a secret, reads the file and sets the variable `NAME` to its content.
 * Throws UsageError, whose message never contains a secret.
 */
export function readSecretFiles(env: Environment): void {
  for (const [name, path] of Object.entries(env)) {
    const variable = SECRET.exec(name)?.[1]
    if (variable !== undefined && path) env[variable] = readSecret(env, variable)
  }
}

/** Returns the value of `variable`, or the content of the file that its `_FILE` form names. Throws UsageError. */
export function readSecret(env: Readonly<Environment>, variable: string): string | undefined {
  const name = `${variable}_FILE`
  const path = env[name]
  if (!path) return env[variable]
  if (env[variable]) throw new UsageError(`${variable} and ${name} are both set. Fix: remove one of them`)
  try {
    return readSecretFile(path)
  } catch (err) {
    throw new UsageError(`${name}: ${errorText(err)}. Fix: point it to a file that contains only the secret`)
  }
}

/** Reads a secret in UTF-8 or UTF-16, without surrounding whitespace. An error's message never contains the secret. */
export function readSecretFile(path: string): string {
  const bytes = readAtMost(path, BYTES_MAX + 1)
  if (bytes.length > BYTES_MAX) throw new Error(`${path} has more than ${BYTES_MAX} bytes`)
  const value = decodeText(bytes).trim()
  if (isBlank(value)) throw new Error(`${path} is empty`)
  return value
}

/** The file may be a pipe or a device, whose size is not known in advance. */
function readAtMost(path: string, limit: number): Buffer {
  const buffer = Buffer.alloc(limit)
  const fd = openSync(path, 'r')
  try {
    for (let length = 0; ;) {
      const count = readSync(fd, buffer, length, limit - length, null)
      if (count === 0) return buffer.subarray(0, length)
      length += count
    }
  } finally {
    closeSync(fd)
  }
}

/**
 * If the command line contains one of the secret `flags`, sets the process title to `name`. This hides the arguments
 * from the process list, where other users could read them.
 */
export function hideSecrets(name: string, words: readonly string[], flags: readonly string[]): void {
  const isSecret = (word: string) => flags.includes(/^--?([^=]+)/.exec(word)?.[1] ?? '')
  if (words.some(isSecret)) process.title = name
}
