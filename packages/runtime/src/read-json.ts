import { readFile } from 'node:fs/promises'
import { ClusterError, errorText } from '@cluster/interface'

export const isMissing = (err: unknown): boolean => err instanceof Error && 'code' in err && err.code === 'ENOENT'

/** The part of a zod schema that `readJson` uses. */
interface Schema<T> {
  safeParse(value: unknown): { success: true; data: T } | { success: false; error: { issues: { message: string }[] } }
}

/** Undefined if the file does not exist. Throws DATA_DAMAGED. */
export async function readJson<T>(file: string, schema: Schema<T>): Promise<T | undefined> {
  try {
    const result = schema.safeParse(JSON.parse(await readFile(file, 'utf8')))
    if (result.success) return result.data
    throw new Error(result.error.issues.map(({ message }) => message).join('; '))
  } catch (err) {
    if (isMissing(err)) return undefined
    throw new ClusterError('DATA_DAMAGED', { file, offset: 0, why: errorText(err) }, { cause: err })
  }
}
