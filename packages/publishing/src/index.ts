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

export { assertPublishable, checkNewLink, type PublishDeps } from './check/check.ts'
export { createPublishing, type Publishing, type PublishingDeps } from './publishing.ts'
