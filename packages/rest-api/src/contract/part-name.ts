// As in Kubo, the field name of a part of an upload carries its metadata: `file?mode=0644&mtime=1700000000&mtime-nsecs=5`.
import { type AddOptions, ClusterError, type FileMetadata } from '@cluster/interface'

/**
 * Another name of the format `unixfs`. Go peers ignore `preserve-mode` and `preserve-mtime`, but they refuse this
 * format before they store anything.
 */
export const METADATA_FORMAT = 'unixfs-1.5'

export function partNameOf({ mode, mtime }: FileMetadata): string {
  const fields: string[] = []
  if (mode !== undefined) fields.push(`mode=0${mode.toString(8)}`)
  if (mtime !== undefined) fields.push(`mtime=${mtime.secs}`)
  if (mtime?.nsecs) fields.push(`mtime-nsecs=${mtime.nsecs}`)
  return fields.length === 0 ? 'file' : `file?${fields.join('&')}`
}

/** Go's clients send an `os.FileMode`, which has setuid, setgid and sticky in the bits 23, 22 and 20. */
const posixMode = (mode: number): number => (mode & 0o7777) | ((mode >> 12) & 0o6000) | ((mode >> 11) & 0o1000)

/** Returns the metadata that `options` asks for. Throws BAD_REQUEST if that is malformed. */
export function parsePartName(name: string, options: Pick<AddOptions, 'preserveMode' | 'preserveMtime'>): FileMetadata {
  const fields = new URLSearchParams(name.split('?', 2)[1])
  const field = (key: string, form: RegExp, expected: string): string | null => {
    const text = fields.get(key)
    if (text === null || form.test(text)) return text
    throw new ClusterError('BAD_REQUEST', { why: `the ${key} of a part is ${JSON.stringify(text)}: send ${expected}` })
  }
  const mode = options.preserveMode && field('mode', /^0?[0-7]{1,11}$/, 'an octal number, such as 0644')
  const secs = options.preserveMtime && field('mtime', /^-?\d{1,15}$/, 'whole seconds since 1970')
  const nsecs = secs && field('mtime-nsecs', /^\d{1,9}$/, 'a number from 0 to 999999999')
  return {
    ...(mode && { mode: posixMode(Number.parseInt(mode, 8)) }),
    ...(secs && { mtime: { secs: Number(secs), nsecs: Number(nsecs) } }),
  }
}

/** Appended to the format of an upload with `keep`, for the same reason: a Go peer would make a plain pin. */
export const VERSION_SUFFIX = '-version'
