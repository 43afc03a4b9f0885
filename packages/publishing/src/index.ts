/**
 * What a cluster peer makes public: sites, takedowns, the blocks that a gateway may serve, and announcements.
 *
 * @example
 * ```ts
 * import { Readable } from 'node:stream'
 * import { createImporter } from '@cluster/importer'
 * import { assertPublishable } from '@cluster/publishing'
 * import { systemClock } from '@cluster/runtime'
 *
 * const blocks = new Map()
 * const file = (path) => ({ type: 'file', path, content: Readable.from([Buffer.from(path)]) })
 * const sources = [{ type: 'directory', path: 'site' }, file('site/.env'), file('site/index.html')]
 * const [root] = await createImporter()(Readable.from(sources), {
 *   put: async (cid, data) => void blocks.set(`${cid}`, data),
 *   emit: async () => {},
 * })
 *
 * const reader = { open: () => async (cid) => blocks.get(`${cid}`) }
 * const deps = { reader, state: { get: async () => undefined }, consensus: {}, clock: systemClock }
 * const error = await assertPublishable(deps, { cid: root.cid, name: 'site', metadata: {} }, {}).catch((err) => err)
 * console.log(error.code) // PUBLISH_REFUSED
 * console.log(error.message.includes('".env", which may hold secrets')) // true
 * ```
 */

export { assertPublishable, checkNewLink, checkUploadedName, type PublishDeps } from './check/check.ts'
export { createPublishing, type Publishing } from './publishing.ts'
export { type Entry, type RecordDeps, recordCid, recordOf, writeRecord } from './records.ts'
