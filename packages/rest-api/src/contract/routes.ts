import type { PeerStatus } from '@cluster/interface'
import type { Access } from './access.ts'
import {
  accessToken,
  accessTokenList,
  account,
  accountList,
  accountRemoval,
  newAccessToken,
  pinRequest,
  requestPage,
  whoAmI,
} from './account-json.ts'
import { gcProgress, peerAdminState, peerDrain, peerNames, rebalanceProgress } from './admin-json.ts'
import { stateChange } from './change-json.ts'
import { anyJson, type Codec } from './codec.ts'
import { configReload, configValues } from './config-json.ts'
import { contentEntry } from './content-json.ts'
import { pinExplanation } from './explain-json.ts'
import { bulkResult, historyEntry, operationSummary, purged } from './history-json.ts'
import { invitation, invitationList, newInvitation } from './invitation-json.ts'
import { addedOutput, alerts, logLevels, logLines, metricNames, metrics, token, version } from './metric-json.ts'
import { moves } from './moves-json.ts'
import { clusterOverview, metricHistories } from './overview-json.ts'
import {
  ADD_OPTIONS,
  BYTES_PER_SECOND,
  CIDS,
  COMMAND,
  CONSISTENT,
  DEGRADED,
  DOWNLOAD_OPTIONS,
  DRY_RUN,
  EXPIRES_BEFORE,
  FOR,
  FORCE,
  FORCE_GC,
  FULL,
  HISTORY_CID,
  INVITE_ADDRESSES,
  KEEP,
  LEVELS,
  LOCAL,
  MAX_REMOVALS,
  MISPLACED,
  NAMED_CID,
  NAMED_PATH,
  NEWEST,
  OPERATION,
  OPERATIONS_LIMIT,
  PIN_OPTIONS,
  PIN_TYPE_FILTER,
  PURGE,
  RATE,
  REMOVE,
  REMOVE_REQUESTS,
  REQUEST_QUERY,
  RESTORED_MAX,
  RESTORED_MIN,
  SCARCE,
  SELECTION,
  SINCE,
  SKIP,
  STATUS_FILTER,
  TOKENS_ACCOUNT,
  TTL,
  UNAVAILABLE,
  UNDER_REPLICATED,
  USES,
  WHOLE,
} from './parameters.ts'
import { bandwidthByProtocol, connectGraph, globalRepoGc, peerInfo, peerRemoval, peerStatus } from './peer-json.ts'
import { storedPin, submittedPin } from './pin-json.ts'
import { peerCheck, replicaHealth } from './replica-json.ts'
import { restoredPin } from './restore-json.ts'
import type { Answer, Route } from './route.ts'
import { globalPinInfo } from './status-json.ts'
import { pinsetCheck } from './verify-json.ts'

const one = <T>(codec: Codec<T>) => ({ kind: 'one', codec }) as const
const stream = <T>(codec: Codec<T>) => ({ kind: 'stream', codec }) as const
const CHANGES = { kind: 'events', codec: stateChange } as const
const BACKUP = { kind: 'text', codec: anyJson('BackupLine') } as const
const nothing = { kind: 'nothing' } as const
const file = { kind: 'file' } as const
const add = { kind: 'add', codec: addedOutput } as const

/** The status is 503 until the peer is ready, so that load balancers need not read the body. */
const READY = { ...one(peerStatus), status: ({ ready }: PeerStatus) => (ready ? 200 : 503) } as const

const route = <A extends Answer<unknown>>(
  line: `${Route['method']} /${string}`,
  access: Access,
  text: string,
  answer: A,
  more: Pick<Route, 'body'> & { query?: Route['query'] } = {},
) => {
  const [method, path] = line.split(' ') as [Route['method'], string] // guaranteed by the type of `line`
  return { method, path, access, text, answer, query: [], ...(access === 'open' && { open: true as const }), ...more }
}

const local = { query: [LOCAL] }
const options = { query: PIN_OPTIONS }
const consistentOptions = { query: [CONSISTENT, ...PIN_OPTIONS] }
const localAndOptions = { query: [LOCAL, ...PIN_OPTIONS] }

/**
 * All routes of the REST API. The server, the client and the OpenAPI document are derived from this table. The order
 * matches Go's router (docs/go/rest.md#routing), because it decides whether a wrong method gets 404 or 405.
 */
export const ROUTES = {
  id: route('GET /id', 'any', 'Get the identity and addresses of this peer.', one(peerInfo)),
  version: route('GET /version', 'any', 'Get the version of this peer.', one(version)),
  peers: route('GET /peers', 'admin', 'List all peers. Unreachable peers are listed with an error.', stream(peerInfo)),
  peerAdd: route('POST /peers', 'admin', 'Add a peer to the cluster.', one(peerInfo), { body: 'json' }),
  peerRemove: route(
    'DELETE /peers/:peer',
    'admin',
    'Remove a peer from the cluster, once other peers hold its pins.',
    nothing,
  ),
  // Go has no equivalent of the next routes. Declare them before the last DELETE route that Go has: as in Go's
  // router, the order of the routes decides whether a request with the wrong method gets 404 or 405.
  undrain: route(
    'DELETE /peers/:peer/drain',
    'admin',
    'Make a drained peer eligible for new pins again. Also cancels a pending removal.',
    nothing,
  ),
  endMaintenance: route('DELETE /peers/:peer/maintenance', 'admin', 'End the maintenance of a peer.', nothing),
  stopRebalance: route(
    'DELETE /rebalance',
    'admin',
    'Stop a running rebalance. Moves in progress are completed.',
    nothing,
  ),
  resumeMoves: route('DELETE /moves/pause', 'admin', 'Resume background copying.', nothing),
  unlimitMoves: route('DELETE /moves/limit', 'admin', 'Remove the limit on background copying.', nothing),
  revokeInvitation: route(
    'DELETE /invitations/:id',
    'admin',
    'Revoke an invitation of any member. Fails unless that member has stored the revocation.',
    one(invitation),
  ),
  removeAccount: route(
    'DELETE /accounts/:account',
    'admin',
    'Remove an account and revoke its tokens.',
    one(accountRemoval),
    { query: [REMOVE_REQUESTS] },
  ),
  revokeToken: route(
    'DELETE /tokens/:id',
    'admin',
    'Revoke an access token, and close its sessions and streams.',
    one(accessToken),
  ),
  removeRequest: route('DELETE /requests/:id', 'unpin', 'Remove a pin request.', one(pinRequest)),
  add: route('POST /add', 'add', 'Add files or a CAR file to IPFS, and pin the root.', add, {
    query: [...ADD_OPTIONS, ...PIN_OPTIONS],
    body: 'multipart',
  }),
  allocations: route('GET /allocations', 'read', 'List the pinset.', stream(storedPin), {
    query: [PIN_TYPE_FILTER, ...SELECTION, EXPIRES_BEFORE, NEWEST, SKIP, CONSISTENT],
  }),
  allocation: route(
    'GET /allocations/:hash',
    'read',
    'Get one pin from the pinset.',
    one(storedPin),
    consistentOptions,
  ),
  statusAll: route('GET /pins', 'read', 'List the status of pins.', stream(globalPinInfo), {
    query: [
      LOCAL,
      STATUS_FILTER,
      CIDS,
      UNDER_REPLICATED,
      UNAVAILABLE,
      DEGRADED,
      MISPLACED,
      SCARCE,
      ...SELECTION,
      CONSISTENT,
    ],
  }),
  recover: route('POST /pins/:hash/recover', 'admin', 'Retry a failed pin.', one(globalPinInfo), localAndOptions),
  recoverAll: route('POST /pins/recover', 'admin', 'Retry all failed pins.', stream(globalPinInfo), local),
  status: route('GET /pins/:hash', 'read', 'Get the status of one pin.', one(globalPinInfo), {
    query: [LOCAL, CONSISTENT, ...PIN_OPTIONS],
  }),
  pin: route('POST /pins/:hash', 'pin', 'Pin a CID.', one(submittedPin), options),
  pinPath: route('POST /pins/:namespace/*', 'pin', 'Resolve an IPFS path and pin its CID.', one(submittedPin), options),
  unpin: route('DELETE /pins/:hash', 'unpin', 'Unpin a CID.', one(storedPin), options),
  unpinPath: route(
    'DELETE /pins/:namespace/*',
    'unpin',
    'Resolve an IPFS path and unpin its CID.',
    one(storedPin),
    options,
  ),
  repoGc: route('POST /ipfs/gc', 'admin', 'Run garbage collection on the IPFS nodes.', one(globalRepoGc), {
    query: [LOCAL, FORCE_GC],
  }),
  graph: route('GET /health/graph', 'admin', 'Get the graph of connections between peers.', one(connectGraph)),
  alerts: route(
    'GET /health/alerts',
    'admin',
    'List alerts, which are raised when a peer metric expires.',
    one(alerts),
  ),
  bandwidth: route(
    'GET /health/bandwidth',
    'admin',
    'Get bandwidth usage by libp2p protocol.',
    one(bandwidthByProtocol),
  ),
  metrics: route('GET /monitor/metrics/:name', 'admin', 'Get the latest value of a metric on each peer.', one(metrics)),
  metricNames: route('GET /monitor/metrics', 'admin', 'List metric names.', one(metricNames)),
  token: route(
    'POST /token',
    'admin',
    'Create a bearer token to use instead of username and password. A session cookie or an access token cannot create one.',
    one(token),
  ),
  health: route('GET /health', 'open', 'Liveness check: succeeds while the server is running.', nothing),
  // The remaining routes do not exist in Go. Route order decides whether a request with a wrong method gets 404 or 405.
  // These routes come last, and are ignored in that decision for any path that Go peers serve.
  live: route('GET /health/live', 'open', 'Liveness check, the same as `GET /health`.', nothing),
  ready: route('GET /health/ready', 'open', 'Readiness check: whether this peer is a member and up to date.', READY),
  replicaHealth: route(
    'GET /health/replicas',
    'admin',
    'Count under-replicated and unavailable pins. Queries all peers.',
    one(replicaHealth),
  ),
  peerCheck: route(
    'GET /peers/:peer/check',
    'admin',
    'Check whether it is safe to stop a peer or wipe its disk, with reasons. Changes nothing.',
    one(peerCheck),
  ),
  explain: route(
    'GET /pins/:hash/explain',
    'admin',
    'Explain the status of a pin on each peer, and suggest a fix.',
    one(pinExplanation),
    { query: [CONSISTENT] },
  ),
  plan: route(
    'GET /plan/:hash',
    'pin',
    'Preview the pin and allocations that pinning a CID would create. Changes nothing.',
    one(submittedPin),
    consistentOptions,
  ),
  planPath: route(
    'GET /plan/:namespace/*',
    'pin',
    'Preview the pin and allocations that pinning an IPFS path would create. Changes nothing.',
    one(submittedPin),
    consistentOptions,
  ),
  verify: route(
    'POST /verify',
    'admin',
    'Verify the IPFS node of each peer against the pinset, and fetch missing or corrupt blocks from other peers.',
    stream(pinsetCheck),
    { query: [FULL, WHOLE, LOCAL] },
  ),
  verifyCid: route(
    'POST /verify/:hash',
    'admin',
    'Verify and repair every block of one pin.',
    stream(pinsetCheck),
    local,
  ),
  removal: route(
    'POST /peers/:peer/remove',
    'admin',
    'Remove a peer once other peers hold its pins, or immediately if it is unreachable. Streams progress; disconnecting does not cancel the removal.',
    stream(peerRemoval),
    { query: [FORCE] },
  ),
  drain: route(
    'POST /peers/:peer/drain',
    'admin',
    'Move all pins off a peer, which stays a member but gets no new pins. Streams progress; disconnecting does not cancel the drain.',
    stream(peerDrain),
    { query: [FORCE, DRY_RUN] },
  ),
  maintenance: route(
    'POST /peers/:peer/maintenance',
    'admin',
    'Put a peer in maintenance: it may be offline without its pins being reallocated or alerts being raised.',
    nothing,
    { query: [FOR] },
  ),
  peerNames: route(
    'GET /peers/names',
    'admin',
    'List the peers that a name or an ID prefix can refer to. Calls no other peer.',
    one(peerNames),
  ),
  adminStates: route(
    'GET /peers/admin-state',
    'admin',
    'List the peers that are drained, leaving or in maintenance.',
    stream(peerAdminState),
  ),
  /** @deprecated Use `adminStates`. */
  upkeep: route('GET /peers/upkeep', 'admin', 'Deprecated: use `GET /peers/admin-state`.', stream(peerAdminState)),
  rebalance: route(
    'POST /rebalance',
    'admin',
    'Move pins to peers that hold few bytes relative to their capacity, such as new peers. Streams progress; disconnecting does not cancel the rebalance.',
    stream(rebalanceProgress),
    { query: [DRY_RUN, RATE] },
  ),
  moves: route('GET /moves', 'admin', 'Get what the cluster is copying in the background, and what waits.', one(moves)),
  pauseMoves: route('POST /moves/pause', 'admin', 'Start no further background copies, not even repairs.', nothing),
  limitMoves: route('POST /moves/limit', 'admin', 'Limit the rate of background copying.', nothing, {
    query: [BYTES_PER_SECOND],
  }),
  repoGcWithProgress: route(
    'POST /gc',
    'admin',
    'Run garbage collection on all IPFS nodes, one at a time. Streams a line when a peer starts and when it is done; disconnecting cancels the rest.',
    stream(gcProgress),
  ),
  logLevels: route('GET /log/levels', 'admin', 'Get the log levels of this peer.', one(logLevels)),
  setLogLevels: route(
    'POST /log/levels',
    'admin',
    'Change the log levels of this peer until it restarts.',
    one(logLevels),
    {
      query: [LEVELS],
    },
  ),
  changes: route('GET /events', 'read', 'Stream pinset changes as they happen.', CHANGES, {
    query: [SINCE, CONSISTENT],
  }),
  file: route(
    'GET /content/:namespace/*',
    'read',
    'Download the file at an IPFS path, or its DAG as an archive. Supports `Range`, `If-Range` and `If-None-Match`.',
    file,
    { query: DOWNLOAD_OPTIONS },
  ),
  folder: route(
    'GET /folder/:namespace/*',
    'read',
    'List the directory at an IPFS path. For a file, lists just that file.',
    stream(contentEntry),
  ),
  overview: route('GET /overview', 'admin', 'Get the health of each peer and the pin counts.', one(clusterOverview)),
  metricHistory: route(
    'GET /monitor/history/:name',
    'admin',
    'Get the time series of a numeric metric for each peer, recorded since the contacted peer started. The name `pins_completed` gives the number of pins that each peer has completed since its own start.',
    one(metricHistories),
  ),
  peerLog: route(
    'GET /peers/:peer/log',
    'admin',
    'Get the most recent log lines of a peer. Empty unless that peer has `api.restapi.show_log` enabled.',
    one(logLines),
  ),
  peerConfig: route(
    'GET /peers/:peer/config',
    'admin',
    'Get the effective configuration of a peer, with the source of each value. Secrets are redacted.',
    one(configValues),
  ),
  login: route(
    'POST /login',
    'any',
    'Set a session cookie that replaces the password or access token on this peer, for 12 hours or until it restarts.',
    nothing,
  ),
  logout: route('POST /logout', 'any', 'End the session, close its streams and clear the cookie.', nothing),
  backup: route(
    'GET /backup',
    'admin',
    'Download a consistent backup of the pinset. The last line holds the log index of the backup and a checksum.',
    BACKUP,
  ),
  restore: route(
    'POST /restore',
    'admin',
    'Restore the pinset from a backup. Streams one result for each pin that differs between the backup and the pinset.',
    stream(restoredPin),
    { query: [DRY_RUN, REMOVE, PURGE, MAX_REMOVALS, RESTORED_MIN, RESTORED_MAX], body: 'lines' },
  ),
  bulk: route(
    'POST /bulk',
    'pin or unpin',
    'Apply a stream of pins and unpins in order, as one operation that can be undone. Each line is answered once it is committed. Nothing is unpinned unless the whole body is valid.',
    { ...stream(bulkResult), isAlwaysNdjson: true },
    { query: [DRY_RUN, PURGE, MAX_REMOVALS, COMMAND], body: 'changes' },
  ),
  history: route(
    'GET /history',
    'read',
    'List the previous versions of unpinned and overwritten pins, newest first.',
    stream(historyEntry),
    { query: [HISTORY_CID, OPERATION] },
  ),
  operations: route(
    'GET /history/operations',
    'read',
    'List the operations that unpinned or overwrote pins, newest first.',
    stream(operationSummary),
    { query: [OPERATIONS_LIMIT] },
  ),
  undo: route(
    'POST /history/:operation/undo',
    'pin and unpin',
    'Restore the pins that an operation unpinned or overwrote. Never removes a pin.',
    stream(restoredPin),
    { query: [DRY_RUN] },
  ),
  purge: route(
    'POST /history/:operation/purge',
    'admin',
    'Allow garbage collection of the content that an operation unpinned, by ending its grace period on every peer.',
    stream(purged),
  ),
  // The path is not `/history/purge`. A request to purge one operation with an empty id (`/history//purge`) would be
  // redirected to that path, and would then purge all operations.
  purgeAll: route(
    'POST /history/purge-all',
    'admin',
    'Allow garbage collection of all unpinned content, by ending all grace periods on every peer.',
    stream(purged),
  ),
  invite: route(
    'POST /invitations',
    'admin',
    "Create a token with which new peers fetch the cluster secret. Needs a password or, without users, a client on the peer's machine.",
    one(newInvitation),
    { query: [TTL, USES, INVITE_ADDRESSES] },
  ),
  invitations: route(
    'GET /invitations',
    'admin',
    'List the invitations of all members, without their tokens.',
    one(invitationList),
  ),
  whoAmI: route(
    'GET /account',
    'any',
    'Describe the credentials of the request, with the quota and usage of their account.',
    one(whoAmI),
  ),
  accounts: route('GET /accounts', 'admin', 'List all accounts.', one(accountList)),
  createAccount: route(
    'POST /accounts',
    'admin',
    'Create an account. The first one ends anonymous access to all APIs of the cluster.',
    one(account),
    { body: 'NewAccount' },
  ),
  account: route('GET /accounts/:account', 'admin', 'Get the quota and usage of an account.', one(account)),
  setQuota: route('POST /accounts/:account', 'admin', 'Change the quota of an account.', one(account), {
    body: 'QuotaChange',
  }),
  tokens: route(
    'GET /tokens',
    'admin',
    'List access tokens, including expired and revoked ones.',
    one(accessTokenList),
    { query: [TOKENS_ACCOUNT] },
  ),
  createToken: route(
    'POST /tokens',
    'admin',
    'Create an access token. Only this response shows it.',
    one(newAccessToken),
    { body: 'TokenOptions' },
  ),
  requests: route(
    'GET /requests',
    'read',
    'Search the pin requests of the account or, for an administrator, of all accounts.',
    one(requestPage),
    { query: REQUEST_QUERY },
  ),
  request: route('GET /requests/:id', 'read', 'Get a pin request.', one(pinRequest)),
  setNamedPin: route(
    'POST /names/:name',
    'pin and unpin',
    'Make a CID the current version of a named pin. Older versions are released once newer ones are pinned.',
    one(pinRequest),
    { query: [NAMED_CID, NAMED_PATH, KEEP, ...PIN_OPTIONS] },
  ),
  reloadConfig: route(
    'POST /config/reload',
    'admin',
    'Reload service.json on this peer. Reports which settings changed, and which need a restart.',
    one(configReload),
  ),
  openapi: route('GET /openapi.json', 'any', 'Get the OpenAPI document.', one(anyJson('OpenApi'))),
} as const

export type RouteName = keyof typeof ROUTES
export type AnswerOf<N extends RouteName> = (typeof ROUTES)[N]['answer']
/** The response type of a route, or the item type if the response is a list. */
export type ValueOf<N extends RouteName> = AnswerOf<N> extends { codec: Codec<infer T> } ? T : undefined

/** The valid first segments of a path for `pinPath` and `unpinPath`. */
export { PATH_NAMESPACES } from '@cluster/interface'
