import type { AddOptions } from '@cluster/interface'
import { METADATA_FORMAT } from '../contract/part-name.ts'
import { RestError } from './rest-error.ts'
import { formatOf } from './to-query.ts'

/** Explains why a peer has refused a format that stands for options which it would ignore. */
export function withFormatHint<T>(outputs: AsyncIterable<T>, options: Partial<AddOptions>): AsyncIterable<T> {
  if (options.keep !== undefined) return explainingRefusal(outputs, 'an upload as a version')
  return formatOf(options) === METADATA_FORMAT ? explainingRefusal(outputs, 'modes and modification times') : outputs
}

/** Go's errors have no codes, so this has to read the message. */
async function* explainingRefusal<T>(outputs: AsyncIterable<T>, what: string): AsyncIterable<T> {
  try {
    yield* outputs
  } catch (err) {
    if (!(err instanceof RestError && err.status === 400 && err.message.includes('format parameter'))) throw err
    const why = `this peer cannot store ${what}, so nothing was added: upgrade it, or use another`
    throw new RestError(501, why, undefined, { cause: err })
  }
}
