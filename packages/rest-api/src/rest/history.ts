import { type BulkOptions, type Clock, type ClusterApi, ClusterError, type OperationInfo } from '@cluster/interface'
import {
  COMMAND,
  DRY_RUN,
  HISTORY_CID,
  MAX_REMOVALS,
  OPERATION,
  OPERATIONS_LIMIT,
  PURGE,
  REMOVE,
  RESTORED_MAX,
  RESTORED_MIN,
} from '../contract/parameters.ts'
import { parseCidText } from '../http/ids.ts'
import type { Query } from '../http/query.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { parseBoolean } from './boolean-parameter.ts'
import { bulkLinesOf } from './bulk-body.ts'
import type { Handlers } from './handler-types.ts'
import { integerOf } from './integer-parameter.ts'

const OPERATIONS_MAX = 10_000
/** Limits for draining the upload after an error. Browsers only read the response once they have sent everything. */
const DRAIN_BYTES = 256 * 1024 * 1024
const DRAIN_MS = 5_000

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

const supported = <T>(method: T | undefined): T => {
  if (method === undefined) throw badRequest('this peer does not keep a history')
  return method
}

function commandOf(query: Query): { command?: string } {
  const command = query.get(COMMAND.name)
  if (!command) return {}
  if (/^[\w-]{1,32}$/.test(command)) return { command }
  throw badRequest(`parameter ${COMMAND.name} invalid: ${JSON.stringify(command)} is not a word of up to 32 characters`)
}

const bulkOptionsOf = (query: Query): BulkOptions => ({
  isDryRun: parseBoolean(query, DRY_RUN),
  purges: parseBoolean(query, PURGE),
  maxRemovals: integerOf(query, MAX_REMOVALS, 0),
})

/** Hides the names of users, who belong to other peers or to an earlier configuration, from an anonymous request. */
const withVisibleUsers = <T extends OperationInfo>({ user }: RestRequest, items: readonly T[]): readonly T[] =>
  user === undefined ? items.map((item) => ({ ...item, user: '' })) : items

type HistoryHandlers = Pick<Handlers, 'restore' | 'bulk' | 'history' | 'operations' | 'undo' | 'purge' | 'purgeAll'>

/** Handlers for bulk changes, and for the history that can undo them. */
export function historyHandlers(api: ClusterApi, clock: Clock): HistoryHandlers {
  async function* upload<T>(request: RestRequest, run: () => AsyncIterable<T>): AsyncGenerator<T> {
    try {
      yield* run()
    } catch (err) {
      request.setHeader('connection', 'close')
      await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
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
    yield await supported(api.purge?.bind(api))({ operation, signal: request.signal, by: request })
  }
  return {
    restore: (request) =>
      upload(request, () => {
        if (api.restore === undefined) throw badRequest('this peer does not support restoring backups')
        const { query, signal, stream } = request
        return api.restore(stream, {
          ...bulkOptionsOf(query),
          removesOthers: parseBoolean(query, REMOVE),
          // A forged backup would otherwise let an access token create one that outlives it.
          refusesNewTokens: request.token !== undefined,
          replicationMin: integerOf(query, RESTORED_MIN, -1),
          replicationMax: integerOf(query, RESTORED_MAX, -1),
          signal,
          by: request,
        })
      }),
    bulk: (request) =>
      upload(request, async function* () {
        const { query, signal, stream, knownPeers } = request
        // Status 501 makes the typed client fall back to single requests.
        if (api.bulk === undefined)
          throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'apply a bulk change', capability: 'bulk writes' })
        const options = { ...commandOf(query), ...bulkOptionsOf(query), signal, by: request }
        const lines = bulkLinesOf(stream, { clock, knownPeers, resolve: (path) => api.resolve(path, { signal }) })
        const end = { type: 'end' as const, changes: 0, failed: 0 }
        for await (const results of api.bulk(lines, options)) {
          end.changes += results.length
          end.failed += results.filter(({ error }) => error !== '').length
          yield results
        }
        yield [end]
      }),
    async *history(request) {
      const { query, signal } = request
      const cid = query.get(HISTORY_CID.name)
      const filter = { cid: cid ? parseCidText(cid) : undefined, operation: query.get(OPERATION.name) || undefined }
      for await (const entries of supported(api.history?.bind(api))({ ...filter, signal }))
        yield withVisibleUsers(request, entries)
    },
    async *operations(request) {
      const { query, signal } = request
      const limit = integerOf(query, OPERATIONS_LIMIT, 1, OPERATIONS_MAX)
      const operations = await supported(api.operations?.bind(api))({ ...(limit !== undefined && { limit }), signal })
      yield withVisibleUsers(request, operations)
    },
    undo: (request) => {
      const { params, query, signal } = request
      const options = { isDryRun: parseBoolean(query, DRY_RUN), signal, by: request }
      return supported(api.undo?.bind(api))(params.operation ?? '', options)
    },
    purge: (request) => purge(request, request.params.operation ?? ''),
    purgeAll: (request) => purge(request, undefined),
  }
}
