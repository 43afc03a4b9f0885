import { readFileSync } from 'node:fs'
import { decodeLossy, errorText } from '@cluster/interface'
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

/** Refuses a rule that cannot be decoded, because the files that it names would be uploaded. */
function readRules(path: string): readonly string[] {
  try {
    const text = decodeLossy(readFileSync(path))
    // Beside LF, a lone CR is part of a name, as in the usual rule for the icon files of macOS.
    const lines = text.split(text.includes('\n') ? /\r?\n/ : '\r')
    const bad = lines.findIndex((line) => line.includes('\0') || (line.includes('\ufffd') && !line.startsWith('#')))
    if (bad >= 0) throw new Error(`line ${bad + 1} is not UTF-8: save the whole file in that encoding`)
    return lines
  } catch (err) {
    throw new ClientError(`reading ignore rules of ${path}`, errorText(err))
  }
}
