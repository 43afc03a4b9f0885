import { statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { readSecretFile } from '@cluster/cli'
import { ClusterError, errorText } from '@cluster/interface'
import { type Environment, fromText, plainValue, secretSyntaxOf, VARIABLES } from './environment.ts'
import { type Json, type JsonObject, setAt, valueAt } from './walk.ts'

/**
 * In service.json and identity.json, `file:PATH` stands for the secret in that file. The reference takes the place of
 * the value, so a program that does not know references refuses it, and does not run without the secret.
 */
export const REFERENCE_PREFIX = 'file:'

const SECRETS = [...VARIABLES].filter(([, { secret }]) => secret)

export const isReference = (value: Json | undefined): value is `file:${string}` =>
  typeof value === 'string' && value.startsWith(REFERENCE_PREFIX)

/** Returns what to save instead of the value of `variable`, if that value came from its `_FILE` form. */
export function referenceOf(env: Environment, variable: string): string | undefined {
  const path = env[`${variable}_FILE`]
  return path ? REFERENCE_PREFIX + resolve(path) : undefined
}

/** Replaces the secrets in `json` that came from `_FILE` variables with references to their files. */
export function insertReferences(json: JsonObject, env: Environment): void {
  for (const [variable, { path }] of SECRETS) {
    const reference = referenceOf(env, variable)
    if (reference !== undefined && valueAt(json, path.slice(0, -1)) !== undefined) setAt(json, path, reference)
  }
}

/** Reads the secret that `key` of `file` refers to. Throws CONFIG_INVALID. */
export function readReference(
  reference: string,
  { file, key, variable }: Record<'file' | 'key' | 'variable', string>,
): string {
  const path = resolve(dirname(file), reference.slice(REFERENCE_PREFIX.length))
  try {
    // `init` may have read a pipe such as /dev/stdin, which would now block or yield something else.
    if (!statSync(path).isFile()) throw new Error(`${path} is not a regular file`)
    return plainValue(readSecretFile(path))
  } catch (err) {
    const problem = `${key}: cannot read the file that it refers to (${errorText(err)}): restore that file, or set ${variable}_FILE`
    throw new ClusterError('CONFIG_INVALID', { file, problems: [problem] })
  }
}

/**
 * Replaces the references in `json` with their secrets, unless variables override them. Only call this for
 * a local file: a remote configuration could otherwise have any file sent to its author. Throws CONFIG_INVALID.
 */
export function resolveReferences(json: JsonObject, file: string, env: Environment): void {
  for (const [variable, { path, kind }] of SECRETS) {
    const reference = valueAt(json, path)
    if (!isReference(reference) || env[variable] !== undefined) continue
    const key = path.join('.')
    const text = readReference(reference, { file, key, variable })
    try {
      setAt(json, path, fromText(text, kind))
    } catch {
      // The parser's message may quote the secret.
      throw new ClusterError('CONFIG_INVALID', { file, problems: [`${key}: ${reference} is ${secretSyntaxOf(kind)}`] })
    }
  }
}
