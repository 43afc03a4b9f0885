import { type Environment, isBlank, readSecretFiles } from './secrets.ts'

const emptyVariables = new WeakMap<Readonly<Environment>, readonly string[]>()

/**
 * Makes an empty variable unset, and then reads the secrets that `NAME_FILE` variables name. Every program does this
 * first, because Docker Compose, Helm and shells turn a variable that nobody has set into an empty one. Throws
 * UsageError, whose message never contains a secret.
 */
export function prepareEnvironment(env: Environment): void {
  // For the C library, an empty TZ selects UTC.
  const names = Object.keys(env).filter((name) => name !== 'TZ' && isBlank(env[name] ?? ''))
  for (const name of names) delete env[name]
  emptyVariables.set(env, names)
  readSecretFiles(env)
}

/** The variables that `prepareEnvironment` has unset. Go, and releases before 2.0.0, take some of them for values. */
export const emptyVariablesOf = (env: Readonly<Environment>): readonly string[] => emptyVariables.get(env) ?? []
