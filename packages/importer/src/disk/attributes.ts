/** Reads and removes the extended attributes of files on Linux. Node has no functions for them, so this calls libc. */

import { constants } from 'node:os'
import { getSystemErrorMessage, getSystemErrorName } from 'node:util'
import { encodeFileName } from '@cluster/interface'

/** XATTR_SIZE_MAX of Linux. */
const VALUE_BYTES_MAX = 65_536
/** The file lacks the attribute, or its file system has none. */
const ABSENT: readonly number[] = [constants.errno.ENODATA, constants.errno.ENOTSUP]
const NUL = Buffer.alloc(1)

function loadLibc() {
  const { emitWarning } = process
  // Node warns that the module is experimental, and cron mails whatever a nightly backup prints.
  process.emitWarning = () => undefined
  try {
    const ffi = process.getBuiltinModule('node:ffi')
    if (ffi === undefined) return undefined
    const { lib, functions } = ffi.dlopen(null, {
      lgetxattr: { arguments: ['buffer', 'buffer', 'buffer', 'uint64'], return: 'int32' },
      lremovexattr: { arguments: ['buffer', 'buffer'], return: 'int32' },
    })
    const location = lib.getFunction('__errno_location', { return: 'pointer' })()
    return { lib, ...functions, errno: () => ffi.getInt32(location) }
  } catch {
    // A statically linked Node cannot look up functions.
    return undefined
  } finally {
    process.emitWarning = emitWarning
  }
}

let loaded: { readonly libc: ReturnType<typeof loadLibc> } | undefined

function libcOf() {
  loaded ??= { libc: process.platform === 'linux' ? loadLibc() : undefined }
  return loaded.libc
}

/** The Node that comes with the programs has `node:ffi`, but that of a distribution may not. */
export const missesAttributes = (): boolean => process.platform === 'linux' && libcOf() === undefined

const cString = (text: string | Buffer): Buffer =>
  typeof text === 'string' && text.isWellFormed()
    ? Buffer.from(`${text}\0`)
    : Buffer.concat([typeof text === 'string' ? encodeFileName(text) : text, NUL])

type Libc = NonNullable<ReturnType<typeof loadLibc>>

/** Returns undefined if the attribute is absent. Other errors look like those of `node:fs`. */
function call(name: string, run: (libc: Libc) => number): number | undefined {
  const libc = libcOf()
  if (libc === undefined) return undefined
  for (let attempt = 1; ; attempt++) {
    const result = run(libc)
    const errno = libc.errno()
    if (result >= 0) return result
    if (ABSENT.includes(errno)) return undefined
    // A garbage collection can overwrite errno before it is read, so an error counts only the second time.
    if (attempt === 1) continue
    const code = getSystemErrorName(-errno)
    throw Object.assign(new Error(`${code}: ${getSystemErrorMessage(-errno)}, ${name}`), { code })
  }
}

/** Follows no symlink. */
export function attributeOf(path: string | Buffer, name: string): Buffer | undefined {
  const [file, key] = [cString(path), cString(name)]
  // Most files lack the attribute, and the kernel allocates as much room as it is offered.
  if (call('lgetxattr', (libc) => libc.lgetxattr(file, key, NUL, 0n)) === undefined) return undefined
  const value = Buffer.allocUnsafe(VALUE_BYTES_MAX)
  const length = call('lgetxattr', (libc) => libc.lgetxattr(file, key, value, BigInt(value.length)))
  return length === undefined ? undefined : value.subarray(0, length)
}

/** Follows no symlink. */
export function removeAttribute(path: string | Buffer, name: string): void {
  call('lremovexattr', (libc) => libc.lremovexattr(cString(path), cString(name)))
}
