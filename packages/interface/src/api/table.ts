import type { ValueIn } from './method-types.ts'
import type { Operation, Route } from './operation.ts'
import { ACCOUNT_OPERATIONS } from './operations/accounts.ts'
import { ADMIN_OPERATIONS } from './operations/admin.ts'
import { BUCKET_OPERATIONS } from './operations/buckets.ts'
import { CONTENT_OPERATIONS } from './operations/content.ts'
import { GATEWAY_OPERATIONS } from './operations/gateway.ts'
import { HISTORY_OPERATIONS } from './operations/history.ts'
import { MONITORING_OPERATIONS } from './operations/monitoring.ts'
import { PEER_OPERATIONS } from './operations/peers.ts'
import { PIN_OPERATIONS } from './operations/pins.ts'
import { REPLICATION_OPERATIONS } from './operations/replication.ts'

/** Everything that can be asked of a cluster, and how. */
const TABLE = {
  ...PEER_OPERATIONS,
  ...PIN_OPERATIONS,
  ...CONTENT_OPERATIONS,
  ...ADMIN_OPERATIONS,
  ...MONITORING_OPERATIONS,
  ...HISTORY_OPERATIONS,
  ...ACCOUNT_OPERATIONS,
  ...GATEWAY_OPERATIONS,
  ...BUCKET_OPERATIONS,
  ...REPLICATION_OPERATIONS,
}

export type Table = typeof TABLE
type Routes = { readonly [Name in keyof Table as Table[Name] extends { path: string } ? Name : never]: Table[Name] }
export type RouteName = keyof Routes

/**
 * As in Go's router (docs/internals/go/rest.md#routing), the order of the routes decides whether a request with the wrong method
 * gets 404 or 405. This list keeps those statuses as they were released. A new route needs no entry: it comes last.
 */
// biome-ignore format: one name per line would take 86 lines
const ORDER: readonly RouteName[] = [
  // Go's routes, in Go's order. The DELETE routes that Go lacks precede its last one, so they change no status of Go's.
  'id', 'version', 'peers', 'peerAdd', 'peerRemove', 'undrain', 'endMaintenance', 'stopRebalance', 'resumeMoves',
  'unlimitMoves', 'revokeInvitation', 'removeAccount', 'revokeToken', 'removeRequest', 'add', 'allocations',
  'allocation', 'statusAll', 'recover', 'recoverAll', 'status', 'pin', 'pinPath', 'unpin', 'unpinPath', 'repoGc',
  'graph', 'alerts', 'bandwidth', 'metrics', 'metricNames', 'token', 'health',
  // These routes are ignored in that decision for any path that Go peers serve.
  'live', 'ready', 'replicaHealth', 'peerCheck', 'explain', 'plan', 'planPath', 'verify', 'verifyCid', 'removal',
  'drain', 'maintenance', 'peerNames', 'adminStates', 'rebalance', 'moves', 'pauseMoves', 'limitMoves',
  'repoGcWithProgress', 'logLevels', 'setLogLevels', 'changes', 'file', 'folder', 'overview', 'metricHistory',
  'peerLog', 'peerConfig', 'login', 'logout', 'backup', 'restore', 'bulk', 'history', 'operations', 'undo', 'purge',
  'purgeAll', 'invite', 'invitations', 'whoAmI', 'accounts', 'createAccount', 'account', 'setQuota', 'tokens',
  'createToken', 'requests', 'request', 'setNamedPin', 'reloadConfig', 'openapi',
]

const entries = Object.entries<Route | Operation>(TABLE)

/** All routes of the REST API. The server, the client and the OpenAPI document are derived from them. */
export const ROUTES = Object.fromEntries([
  ...ORDER.map((name) => [name, TABLE[name]]),
  ...entries.filter(([, entry]) => 'path' in entry),
]) as Routes

export type AnswerOf<N extends RouteName> = Routes[N]['answer']
/** The response type of a route, or the item type if the response is a list. */
export type ValueOf<N extends RouteName> = ValueIn<AnswerOf<N>>

/** The name in `ClusterApi`. */
type HandlerName<Key, Entry> = Entry extends { handler: infer Name extends string }
  ? Name
  : Entry extends { as: infer Name extends string }
    ? Name
    : Key
export const handlerName = (key: string, { handler, as }: Pick<Operation, 'handler' | 'as'>): string =>
  handler ?? as ?? key

/** The declarations of the methods of `ClusterApi`, by their names there. */
export type Declarations = {
  readonly [Key in keyof Table as Table[Key] extends { returns: string }
    ? HandlerName<Key, Table[Key]>
    : never]: Table[Key]
}
export const OPERATIONS: ReadonlyMap<string, Operation> = new Map(
  entries.flatMap(([key, entry]) => ('returns' in entry ? [[handlerName(key, entry), entry]] : [])),
)
