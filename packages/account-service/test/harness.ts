/** What the tests of other packages take from this one. It is neither built nor published. */

export { Entries } from '../src/buckets/entries.ts'
export { VersionComparer } from '../src/compare.ts'
export { differenceOf } from '../src/difference.ts'
export { STALE_MAX_MS } from '../src/tokens.ts'
export { AccountRequests } from '../src/view/requests.ts'
export { promptSources } from '../src/view/uploads.ts'
export { ALL, account, accountAtFormat3, cidsOf, ROOT, reaches } from './support/accounts.ts'
