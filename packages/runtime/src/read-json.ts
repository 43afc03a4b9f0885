import { readFile } from 'node:fs/promises'
import { ClusterError, errorText } from '@cluster/interface'

export const isMissing = (err: unknown): boolean => err instanceof Error && 'code' in err && err.code === 'ENOENT'

/** Wraps the error of a read in DISK_FAILED. */
export function readFailed(file: string, cause: unknown): ClusterError {
  return new ClusterError('DISK_FAILED', { file, why: errorText(cause), isRead: true }, { cause })
}

/** Whether a system call failed for a reason that leaves the content intact. EIO is a bad sector, which does not. */
const isInaccessible = (err: unknown): boolean =>
  err instanceof Error && 'syscall' in err && 'code' in err && err.code !== 'EIO'

/** The part of a zod schema that `readJson` uses. */
export interface Schema<T> {
  safeParse(value: unknown): { success: true; data: T } | { success: false; error: { issues: { message: string }[] } }
}

/** Undefined if the file does not exist. Throws DISK_FAILED, and DATA_DAMAGED with `fix` as its advice. */
export async function readJson<T>(file: string, schema: Schema<T>, fix?: string): Promise<T | undefined> {
  try {
    const result = schema.safeParse(JSON.parse(await readFile(file, 'utf8')))
    if (result.success) return result.data
    throw new Error(result.error.issues.map(({ message }) => message).join('; '))
  } catch (err) {
    if (isMissing(err)) return undefined
    if (isInaccessible(err)) throw readFailed(file, err)
    throw new ClusterError('DATA_DAMAGED', { file, offset: 0, why: errorText(err) }, { cause: err, fix })
  }
}
