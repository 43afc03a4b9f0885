import { readFileSync } from 'node:fs'
import { errorText } from '@cluster/interface'
import ignore from 'ignore'
import { ClientError } from './client-error.ts'

/** Whether a file is ignored. The path is relative to the added directory, and directories end with a slash. */
export type Ignores = (path: string) => boolean

/** Loads .gitignore-style rules: first from the file, if given, then from `rules`. Throws ClientError. */
export function ignoresOf(rulesPath: string | undefined, rules: readonly string[]): Ignores {
  // Do not use the `ignore` library when there are no rules, because that library caches every path in memory.
  if (rulesPath === undefined && rules.length === 0) return () => false
  const all = ignore({ ignorecase: false })
  if (rulesPath !== undefined) all.add(readRules(rulesPath))
  all.add(rules)
  return (path) => all.ignores(path)
}

function readRules(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (err) {
    throw new ClientError(`reading ignore rules of ${path}`, errorText(err))
  }
}
