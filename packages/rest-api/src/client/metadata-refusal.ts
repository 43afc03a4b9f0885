import type { AddOptions } from '@cluster/interface'
import { METADATA_FORMAT } from '../contract/part-name.ts'
import { RestError } from './rest-error.ts'
import { formatOf } from './to-query.ts'

/** Explains why a peer has refused `METADATA_FORMAT`. */
export const withMetadataHint = <T>(outputs: AsyncIterable<T>, options: Partial<AddOptions>): AsyncIterable<T> =>
  formatOf(options) === METADATA_FORMAT ? explainingRefusal(outputs) : outputs

/** Go's errors have no codes, so this has to read the message. */
async function* explainingRefusal<T>(outputs: AsyncIterable<T>): AsyncIterable<T> {
  try {
    yield* outputs
  } catch (err) {
    if (!(err instanceof RestError && err.status === 400 && err.message.includes('format parameter'))) throw err
    const why = 'this peer cannot store modes and modification times, so nothing was added: upgrade it, or use another'
    throw new RestError(501, why, undefined, { cause: err })
  }
}
