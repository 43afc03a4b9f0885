import { encodeFileName } from '@cluster/interface'

/** The path of an entry below the top of a download, which is `''` itself. Each character is one byte. */
export type EntryPath = string

export const entryPathOf = (exactName: string): EntryPath =>
  exactName === '.' ? '' : Buffer.from(encodeFileName(exactName)).toString('latin1')

export const parentOf = (path: EntryPath): EntryPath => path.slice(0, Math.max(path.lastIndexOf('/'), 0))

/** For messages. */
export const shown = (path: EntryPath): string => Buffer.from(path, 'latin1').toString() || '.'

/** For system calls. */
export const below = (top: string, path: EntryPath): Buffer =>
  Buffer.concat([Buffer.from(top), Buffer.from(path && `/${path}`, 'latin1')])
