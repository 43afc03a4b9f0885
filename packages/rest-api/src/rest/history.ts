import type { Operations } from '@cluster/interface'
import { type BulkLine, badRequest, type Clock, type OperationInfo, type RestoreOptions } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { mayBeProxied } from '../add/upload-format.ts'
import { parseCidText } from '../http/ids.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Adapters } from './adapter-types.ts'
import { bulkLinesOf } from './bulk-body.ts'
import { editPins } from './edit.ts'
import { withHeldResults } from './held-results.ts'
import { optionsOf } from './options.ts'
import { abandonUpload } from './upload-errors.ts'

/** Hides the names of users, who belong to other peers or to an earlier configuration, from an anonymous request. */
const withVisibleUsers = <T extends OperationInfo>({ user }: RestRequest, items: readonly T[]): readonly T[] =>
  user === undefined ? items.map((item) => ({ ...item, user: '' })) : items

/** Adapters for bulk changes, and for the history that can undo them. */
export function historyAdapters(api: Operations, clock: Clock) {
  async function* upload<T>(request: RestRequest, run: () => AsyncIterable<T>): AsyncGenerator<T> {
    try {
      yield* run()
    } catch (err) {
      await abandonUpload(request, clock)
      throw err
    }
  }
  async function* purge(request: RestRequest, operation: string | undefined) {
    // Reject all query parameters. A client that passes `operation` or `dry-run` does not intend to purge everything.
    const [name] = request.query.keys()
    if (name !== undefined)
      throw badRequest(
        `unknown parameter ${name}: purge takes no parameters. For one operation, use POST /history/{operation}/purge`,
      )
    yield await api.purge({ operation, signal: request.signal, by: request })
  }
  const restore = (request: RestRequest, options: () => RestoreOptions) =>
    upload(request, () =>
      api.restore(request.stream, {
        ...options(),
        // A forged backup would otherwise let an access token create one that outlives it.
        refusesNewTokens: request.token !== undefined,
        signal: request.signal,
        by: request,
      }),
    )
  return {
    restore: (request) => restore(request, () => optionsOf(ROUTES.restore, request.query)),
    merge: (request) => restore(request, () => ({ ...optionsOf(ROUTES.merge, request.query), merges: true })),
    bulk: (request) =>
      upload(request, async function* () {
        const { query, signal, stream, knownPeers } = request
        const options = { ...optionsOf(ROUTES.bulk, query), signal, by: request }
        const resolve = (path: string) => api.resolve(path, { signal, searches: true })
        const lines = bulkLinesOf(stream, { clock, knownPeers, resolve })
        const end = { type: 'end' as const, changes: 0, failed: 0 }
        const apply = (input: AsyncIterable<BulkLine>) => api.bulk(input, options)
        for await (const results of mayBeProxied(request.raw) ? withHeldResults(lines, apply) : apply(lines)) {
          end.changes += results.length
          end.failed += results.filter(({ error }) => error !== '').length
          yield results
        }
        yield [end]
      }),
    async *history(request) {
      const { query, signal } = request
      const { cid, name, operation } = optionsOf(ROUTES.history, query)
      const filter = { cid: cid && parseCidText(cid), name, operation }
      for await (const entries of api.history({ ...filter, signal })) yield withVisibleUsers(request, entries)
    },
    async *operations(request) {
      const { query, signal } = request
      const options = { ...optionsOf(ROUTES.operations, query), signal }
      const operations = await api.operations(options)
      yield withVisibleUsers(request, operations)
    },
    editPins: (request) => editPins(api, clock, request),
    purge: (request) => purge(request, request.params.operation ?? ''),
    purgeAll: (request) => purge(request, undefined),
  } satisfies Partial<Adapters>
}
