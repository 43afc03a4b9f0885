// The paths and the rules of a site, which a gateway applies, and a peer checks before it publishes.
export { filesDespite, filesHiddenBy, filesMatching, urlsOf } from './files.ts'
export { encodingProblem, readLines } from './lines.ts'
export { applyRules, destinationOf, isHiding, isRedirect, locationOf, type Rule, type Visit } from './match.ts'
export { parseRedirects, REDIRECTS_BYTES_MAX, type Redirects, tooLarge } from './parse.ts'
export { ANY_PATH, capturesOf, endsWithAnyName, fixedNamesOf, type Pattern, patternOf } from './pattern.ts'
export { encodeName, encodePath, joinPath, namesOf, unicodeFormsOf, urlPathsOf } from './url-path.ts'
