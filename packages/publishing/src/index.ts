/**
 * Checks content before it becomes public, and announces it.
 *
 * @example
 * ```ts
 * import { isBackupChunk } from '@cluster/publishing'
 *
 * console.log(isBackupChunk(Buffer.from('hello'))) // false
 * ```
 */

export { FILE_DEPTH_MAX, firstPartOf, isBackupChunk } from './check/backups.ts'
export { assertPublishable, checkNewLink, type PublishDeps } from './check/check.ts'
export { RootProvider } from './providing/root-provider.ts'
