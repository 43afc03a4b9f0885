/** What the tests of other packages take from this one. It is neither built nor published. */
export { Entries } from '../src/buckets/entries.ts'
export { VersionComparer } from '../src/compare.ts'
export { STALE_MAX_MS } from '../src/tokens.ts'
export { ALL, account, accountAtFormat3, cidsOf, ROOT, reaches } from './support/accounts.ts'
export { backUpTo, DAY } from './support/backups.ts'
export { cid, follow, NamingIpfs, name, PATH, record } from './support/following.ts'
