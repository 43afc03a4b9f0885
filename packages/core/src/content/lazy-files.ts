/** The functions of `./files.ts`, imported on first use, so that only peers that serve content load the UnixFS library. */

import type * as files from './files.ts'

export const fileAt: typeof files.fileAt = async (...args) => (await import('./files.ts')).fileAt(...args)

export const dagAt: typeof files.dagAt = async (...args) => (await import('./files.ts')).dagAt(...args)

export const entriesAt: typeof files.entriesAt = async function* (...args) {
  yield* (await import('./files.ts')).entriesAt(...args)
}
