// Compares the rules of `_redirects` with the files of a site.
import { applyRules, isHiding, type Rule } from './match.ts'

/** Returns the names in each URL of a file. */
export const urlsOf = (path: string): string[][] =>
  Array.from(new Set([path, path.replace(/\.html$/, ''), path.replace(/(^|\/)index\.html$/, '')]), (url) =>
    url === '' ? [] : url.split('/'),
  )

/** Returns each file that one of these rules matches for any visitor, with the line of the rule. */
export function filesMatching(rules: readonly Rule[], paths: readonly string[]): [path: string, line: number][] {
  const general = rules.map(({ from, line }) => ({ from, line, to: '/', status: 200 }))
  return (general.length > 0 ? paths : []).flatMap((path): [string, number][] => {
    const line = urlsOf(path).flatMap((names) => applyRules(general, names)?.line ?? [])[0]
    return line === undefined ? [] : [[path, line]]
  })
}

/** The files that a forced error hides on a site. The URL of a CID serves them. */
export const filesHiddenBy = (rules: readonly Rule[], paths: readonly string[]): string[] =>
  filesMatching(rules.filter(isHiding), paths).map(([path]) => path)

/** The files that are served although an unsupported rule is meant to hide them, each with its line. */
export const filesDespite = (rules: readonly Rule[], paths: readonly string[]): [path: string, line: number][] =>
  filesMatching(
    rules.filter(({ isMeantToHide }) => isMeantToHide),
    paths,
  )
