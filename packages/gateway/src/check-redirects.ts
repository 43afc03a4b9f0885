import { applyRules, parseRedirects, REDIRECTS_BYTES_MAX, type Redirects, TOO_LARGE } from './redirects.ts'

const parsed = (size: number, read: () => string): Redirects =>
  size > REDIRECTS_BYTES_MAX ? TOO_LARGE : parseRedirects(read())

/**
 * Checks the `_redirects` file of a site. With a `problem`, none of its rules applies. Each warning names a line that
 * is not supported. `read` is not called for an oversized file.
 */
export function checkRedirects(
  size: number,
  read: () => string,
): { readonly problem: string | undefined; readonly warnings: readonly string[] } {
  const { rules, problem, warnings = [] } = parsed(size, read)
  return { problem: rules === undefined ? problem : undefined, warnings }
}

/** Returns the files that a site would serve although a forced rule matches them, each with the line of that rule. */
export function filesDespiteRules(text: string, paths: readonly string[]): [path: string, line: number][] {
  const forced = parseRedirects(text).rules?.filter(({ forcedAt }) => forcedAt !== undefined) ?? []
  return paths.flatMap((path): [string, number][] => {
    for (const url of new Set([path, path.replace(/\.html$/, ''), path.replace(/(^|\/)index\.html$/, '')])) {
      const line = applyRules(forced, url === '' ? [] : url.split('/'))?.forcedAt
      if (line !== undefined) return [[path, line]]
    }
    return []
  })
}

/** Returns the first thing that is wrong with a `_redirects` file, or undefined. `read` is not called for an oversized file. */
export function redirectsProblem(size: number, read: () => string): string | undefined {
  const { problem, warnings } = checkRedirects(size, read)
  return problem ?? warnings[0]
}
