/** Reads the files of an upload from the local disk, for ctl and the client for Node. */

export { aclOf, hasDefaultAcl, removeDefaultAcl } from './acl.ts'
export { FileChangedError, fileContent, type ReadOptions, readLarge, sourceOf } from './read.ts'
export { problemsText, readSite, type Site } from './site.ts'
export { type Selection, type SiteEntry, SiteError } from './site-entries.ts'
export { sizeHintsFor, sizeHintsOf, sizesOf } from './size-hints.ts'
export {
  type Entry,
  errnoOf,
  type Ignores,
  nativePath,
  reasonOf,
  SpecialFileError,
  statOf,
  TooDeepError,
  type WalkOptions,
  walk,
  withoutSlash,
} from './walk.ts'
