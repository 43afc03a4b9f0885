import type { Codec } from './codec.ts'
import { ACCOUNT_ROUTES } from './routes/accounts.ts'
import { ADMIN_ROUTES } from './routes/admin.ts'
import { CONTENT_ROUTES } from './routes/content.ts'
import { GATEWAY_ROUTES } from './routes/gateway.ts'
import { HISTORY_ROUTES } from './routes/history.ts'
import { MONITORING_ROUTES } from './routes/monitoring.ts'
import { PEER_ROUTES } from './routes/peers.ts'
import { PIN_ROUTES } from './routes/pins.ts'

const DEFINED = {
  ...PEER_ROUTES,
  ...PIN_ROUTES,
  ...CONTENT_ROUTES,
  ...ADMIN_ROUTES,
  ...MONITORING_ROUTES,
  ...HISTORY_ROUTES,
  ...ACCOUNT_ROUTES,
  ...GATEWAY_ROUTES,
}

export type RouteName = keyof typeof DEFINED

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

/** All routes of the REST API. The server, the client and the OpenAPI document are derived from this table. */
export const ROUTES: typeof DEFINED = { ...Object.fromEntries(ORDER.map((name) => [name, DEFINED[name]])), ...DEFINED }

export type AnswerOf<N extends RouteName> = (typeof ROUTES)[N]['answer']
/** The response type of a route, or the item type if the response is a list. */
export type ValueOf<N extends RouteName> = AnswerOf<N> extends { codec: Codec<infer T> } ? T : undefined

/** The valid first segments of a path for `pinPath` and `unpinPath`. */
export { PATH_NAMESPACES } from '@cluster/interface'
