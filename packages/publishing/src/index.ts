/**
 * A part of `@cluster/core`: what a peer makes public. `createPublishing` builds the sites, the takedowns, the source of
 * a gateway's blocks and the announcements. All content passes `assertPublishable` before it becomes public.
 */

export { assertPublishable, checkNewLink, checkUploadedName, type PublishDeps } from './check/check.ts'
export { createPublishing, type Publishing } from './publishing.ts'
export { type Entry, type RecordDeps, recordCid, recordOf, writeRecord } from './records.ts'
