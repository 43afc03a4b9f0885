import type { Bucket } from '@cluster/interface'
import { type RestClient, RestError, type SelectionOptions } from '@cluster/rest-api/client'
import { accountAdvice } from './account-names.ts'
import type { SelectionFlagValues } from './arguments.ts'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { countOf } from './format/human.ts'
import { shellWord } from './format/shell.ts'

interface SearchFlags {
  readonly name?: string | undefined
  readonly search?: string | undefined
  readonly cursor?: string | undefined
}

const FILTER_FLAGS = ['name', 'search', 'metadata', 'after', 'before', 'limit', 'cursor'] as const

/** Throws ClientError if a filter would have no effect. */
export function refuseFilters(flags: SelectionFlagValues, args: readonly unknown[], { hasFilter = false } = {}): void {
  const flag = hasFilter ? 'filter' : FILTER_FLAGS.find((name) => [flags[name]].flat().some(Boolean))
  if (flag !== undefined && args.length > 0)
    throw new ClientError('', `--${flag} filters the whole pinset and cannot be combined with CIDs or names`)
}

/** Whether an error is how a Go peer answers a list option that it does not know. */
export const isRefusedOption = (err: unknown): err is RestError =>
  err instanceof RestError && [400, 501].includes(err.status)

/** Empty if the contacted peer has no buckets to list. Any other failure also fails the listing itself. */
const bucketsIfAny = (client: RestClient): Promise<readonly Bucket[]> =>
  client.buckets().catch((err: unknown) => {
    if (err instanceof RestError) return []
    throw err
  })

/**
 * Lists the pins for a table: without the records of sites and takedowns, unless the contacted peer cannot leave them
 * out, and without the objects in buckets, unless the user searches.
 */
export async function* forTable<T>(
  client: RestClient,
  { search }: SearchFlags,
  list: (options?: Pick<SelectionOptions, 'hidesRecords' | 'hidesObjects'>) => AsyncIterable<T>,
  note: (text: string) => void,
): AsyncIterable<T> {
  const buckets = search ? [] : await bucketsIfAny(client)
  const objects = buckets.reduce((sum, bucket) => sum + bucket.objects, 0)
  if (objects > 0) note(`Not listed: ${countOf(objects, 'object')} in buckets. See "buckets ls"`)
  let isEmpty = true
  try {
    for await (const item of list({ hidesRecords: true, hidesObjects: buckets.length > 0 })) {
      isEmpty = false
      yield item
    }
  } catch (err) {
    if (!isEmpty || !isRefusedOption(err)) throw err
    yield* list()
  }
}

/**
 * Passes a listing through, and points to `--search` if `--name` has matched nothing. With `session`, it also points to
 * the accounts that have such a name, since an administrator's listing of pins lacks their names.
 */
export function hintAtSearch<T>(
  items: AsyncIterable<T>,
  { name, search, cursor }: SearchFlags,
  session?: Session,
): AsyncIterable<T> {
  if (!(name || search) || cursor) return items
  return (async function* () {
    let isEmpty = true
    for await (const item of items) {
      isEmpty = false
      yield item
    }
    if (name && !isEmpty) return
    const advice = session && (await accountAdvice(session, name ? { name } : { name: search, match: 'ipartial' }))
    if (advice !== undefined) process.stderr.write(`${advice}\n`)
    else if (name)
      process.stderr.write(
        `Nothing matches. --name takes a whole name: for a part of one, use --search ${shellWord(name)}\n`,
      )
  })()
}
