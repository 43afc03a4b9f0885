import { readFile } from 'node:fs/promises'
import { ClusterError, errorText } from '@cluster/interface'
import * as z from 'zod'

export const isMissing = (err: unknown): boolean => err instanceof Error && 'code' in err && err.code === 'ENOENT'

/** Undefined if the file does not exist. Throws DATA_DAMAGED. */
export async function readJson<T>(file: string, schema: z.ZodType<T>): Promise<T | undefined> {
  try {
    return schema.parse(JSON.parse(await readFile(file, 'utf8')))
  } catch (err) {
    if (isMissing(err)) return undefined
    const why = err instanceof z.ZodError ? err.issues.map(({ message }) => message).join('; ') : errorText(err)
    throw new ClusterError('DATA_DAMAGED', { file, offset: 0, why }, { cause: err })
  }
}
