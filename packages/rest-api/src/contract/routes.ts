import type { PeerStatus } from '@cluster/interface'
import { peerAdminState, peerDrain, rebalanceProgress } from './admin-json.ts'
import { stateChange } from './change-json.ts'
import { anyJson, type Codec } from './codec.ts'
import { configReload, configValues } from './config-json.ts'
import { contentEntry } from './content-json.ts'
import { pinExplanation } from './explain-json.ts'
import { historyEntry, operationSummary, purged } from './history-json.ts'
import { addedOutput, alerts, logLevels, logLines, metricNames, metrics, token, version } from './metric-json.ts'
import { clusterOverview, metricHistories } from './overview-json.ts'
import {
  ADD_OPTIONS,
  CIDS,
  COMMAND,
  CONSISTENT,
  DRY_RUN,
  EXPIRES_BEFORE,
  FOR,
  FORCE,
  FULL,
  HISTORY_CID,
  LEVELS,
  LOCAL,
  MAX_REMOVALS,
  NEWEST,
  OPERATION,
  OPERATIONS_LIMIT,
  PIN_OPTIONS,
  PIN_TYPE_FILTER,
  PURGE,
  RATE,
  REMOVE,
  RESTORED_MAX,
  RESTORED_MIN,
  SCARCE,
  SELECTION,
  SINCE,
  SKIP,
  STATUS_FILTER,
  UNAVAILABLE,
  UNDER_REPLICATED,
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
  text: string,
  answer: A,
  more: Pick<Route, 'body' | 'open'> & { query?: Route['query'] } = {},
) => {
  const [method, path] = line.split(' ') as [Route['method'], string] // the type of `line` says so
  return { method, path, text, answer, query: [], ...more }
}

const local = { query: [LOCAL] }
const options = { query: PIN_OPTIONS }
const consistentOptions = { query: [CONSISTENT, ...PIN_OPTIONS] }
const localAndOptions = { query: [LOCAL, ...PIN_OPTIONS] }

/**
 * All routes of the REST API. The server, the client and the OpenAPI document are made from this table. The order is
 * that of Go's router (docs/go/rest.md#routing). It decides whether a wrong method leads to 404 or 405.
 */
export const ROUTES = {
  id: route('GET /id', 'This peer.', one(peerInfo)),
  version: route('GET /version', 'Version of this peer.', one(version)),
  peers: route('GET /peers', 'All peers; those that do not answer carry an error.', stream(peerInfo)),
  peerAdd: route('POST /peers', 'Add a peer to the cluster.', one(peerInfo), { body: 'json' }),
  peerRemove: route('DELETE /peers/:peer', 'Remove a peer from the cluster, once other peers hold its pins.', nothing),
  // Go does not have these three routes. After Go's last DELETE route they would change the 405 answers for other paths.
  undrain: route(
    'DELETE /peers/:peer/drain',
    'Let a drained peer get new pins again. Cancels a pending removal.',
    nothing,
  ),
  endMaintenance: route('DELETE /peers/:peer/maintenance', 'Say that a peer in maintenance is back.', nothing),
  stopRebalance: route('DELETE /rebalance', 'End a running rebalance. Moves that have begun are completed.', nothing),
  add: route('POST /add', 'Add files or a CAR to IPFS and pin the root.', add, {
    query: [...ADD_OPTIONS, ...PIN_OPTIONS],
    body: 'multipart',
  }),
  allocations: route('GET /allocations', 'The pinset.', stream(storedPin), {
    query: [PIN_TYPE_FILTER, ...SELECTION, EXPIRES_BEFORE, NEWEST, SKIP, CONSISTENT],
  }),
  allocation: route('GET /allocations/:hash', 'One pin of the pinset.', one(storedPin), consistentOptions),
  statusAll: route('GET /pins', 'Status of pins.', stream(globalPinInfo), {
    query: [LOCAL, STATUS_FILTER, CIDS, UNDER_REPLICATED, UNAVAILABLE, SCARCE, ...SELECTION, CONSISTENT],
  }),
  recover: route('POST /pins/:hash/recover', 'Try a failed pin again.', one(globalPinInfo), localAndOptions),
  recoverAll: route('POST /pins/recover', 'Try all failed pins again.', stream(globalPinInfo), local),
  status: route('GET /pins/:hash', 'Status of one pin.', one(globalPinInfo), {
    query: [LOCAL, CONSISTENT, ...PIN_OPTIONS],
  }),
  pin: route('POST /pins/:hash', 'Pin a CID.', one(submittedPin), options),
  pinPath: route('POST /pins/:namespace/*', 'Pin what an IPFS path points to.', one(submittedPin), options),
  unpin: route('DELETE /pins/:hash', 'Unpin a CID.', one(storedPin), options),
  unpinPath: route('DELETE /pins/:namespace/*', 'Unpin what an IPFS path points to.', one(storedPin), options),
  repoGc: route('POST /ipfs/gc', 'Collect garbage in IPFS.', one(globalRepoGc), local),
  graph: route('GET /health/graph', 'Connections between the peers.', one(connectGraph)),
  alerts: route('GET /health/alerts', 'Metrics that ran out.', one(alerts)),
  bandwidth: route('GET /health/bandwidth', 'Traffic by protocol.', one(bandwidthByProtocol)),
  metrics: route('GET /monitor/metrics/:name', 'Latest values of a metric.', one(metrics)),
  metricNames: route('GET /monitor/metrics', 'Names of the metrics.', one(metricNames)),
  token: route('POST /token', 'A token to use instead of user and password.', one(token)),
  health: route('GET /health', 'Answers while the server runs.', nothing, { open: true }),
  // Go does not have these routes. They are last, and none is a DELETE, so that they do not change the 404 and 405 of the
  // others.
  live: route('GET /health/live', 'Answers while the server runs.', nothing, { open: true }),
  ready: route('GET /health/ready', 'Whether this peer is a member and up to date.', READY, { open: true }),
  replicaHealth: route(
    'GET /health/replicas',
    'Count the under-replicated and the unavailable pins. Asks all peers.',
    one(replicaHealth),
  ),
  peerCheck: route(
    'GET /peers/:peer/check',
    'Whether a peer can be stopped now, and whether its disk can be wiped, with reasons. Changes nothing.',
    one(peerCheck),
  ),
  explain: route(
    'GET /pins/:hash/explain',
    'Why a pin is on each peer what it is there, and what to do about it.',
    one(pinExplanation),
    { query: [CONSISTENT] },
  ),
  plan: route(
    'GET /plan/:hash',
    'What pinning a CID would come to, with its allocations. Changes nothing.',
    one(submittedPin),
    consistentOptions,
  ),
  planPath: route(
    'GET /plan/:namespace/*',
    'The same for what an IPFS path points to.',
    one(submittedPin),
    consistentOptions,
  ),
  verify: route(
    'POST /verify',
    'Compare the pinset with what IPFS of each peer holds, and fetch what is missing or damaged from other peers.',
    stream(pinsetCheck),
    { query: [FULL, WHOLE, LOCAL] },
  ),
  verifyCid: route('POST /verify/:hash', 'The same for one pin, in full.', stream(pinsetCheck), local),
  removal: route(
    'POST /peers/:peer/remove',
    'Remove a peer once others hold its pins, an unreachable one at once. Streams the progress; disconnecting does not cancel it.',
    stream(peerRemoval),
    { query: [FORCE] },
  ),
  drain: route(
    'POST /peers/:peer/drain',
    'Move the pins of a peer to others. It stays a member, and gets no new ones. Streams the progress; disconnecting does not cancel it.',
    stream(peerDrain),
    { query: [FORCE, DRY_RUN] },
  ),
  maintenance: route(
    'POST /peers/:peer/maintenance',
    'Say that a peer may be away for a while: its pins stay with it, and there are no alerts.',
    nothing,
    { query: [FOR] },
  ),
  adminStates: route(
    'GET /peers/admin-state',
    'The peers that are drained, leaving or in maintenance.',
    stream(peerAdminState),
  ),
  /** @deprecated Use `adminStates`. */
  upkeep: route('GET /peers/upkeep', 'Deprecated: use `GET /peers/admin-state`.', stream(peerAdminState)),
  rebalance: route(
    'POST /rebalance',
    'Move pins to peers that have few for their space, such as new ones. Streams the progress; disconnecting does not cancel it.',
    stream(rebalanceProgress),
    { query: [DRY_RUN, RATE] },
  ),
  logLevels: route('GET /log/levels', 'From which level on this peer writes log lines.', one(logLevels)),
  setLogLevels: route('POST /log/levels', 'Change that, until the next start.', one(logLevels), { query: [LEVELS] }),
  changes: route('GET /events', 'Changes of the pinset as they happen.', CHANGES, { query: [SINCE, CONSISTENT] }),
  file: route('GET /content/:namespace/*', 'The file at an IPFS path, to be saved.', file),
  folder: route(
    'GET /folder/:namespace/*',
    'What the folder at an IPFS path has; of a file, the file alone.',
    stream(contentEntry),
  ),
  overview: route('GET /overview', 'How each peer is, and how many pins there are.', one(clusterOverview)),
  metricHistory: route(
    'GET /monitor/history/:name',
    'How a metric that is a number changed on each peer, since the asked one has started.',
    one(metricHistories),
  ),
  peerLog: route(
    'GET /peers/:peer/log',
    'The latest lines of the log of a peer; none unless `api.restapi.show_log` of that peer is true.',
    one(logLines),
  ),
  peerConfig: route(
    'GET /peers/:peer/config',
    'What a peer runs with, and where each value comes from. Secrets are hidden.',
    one(configValues),
  ),
  login: route('POST /login', 'Set a cookie that stands for user and password, for twelve hours.', nothing),
  logout: route('POST /logout', 'Take that cookie back.', nothing),
  backup: route(
    'GET /backup',
    'A file with the pinset as it was after one log entry, which the last line names, beside a checksum.',
    BACKUP,
  ),
  restore: route(
    'POST /restore',
    'Make the pinset what a backup says. Tells each difference when it is dealt with.',
    stream(restoredPin),
    { query: [DRY_RUN, REMOVE, PURGE, MAX_REMOVALS, RESTORED_MIN, RESTORED_MAX], body: 'lines' },
  ),
  bulk: route(
    'POST /bulk',
    'Pin and unpin as one operation that can be undone. Nothing changes unless the whole body is valid; unpins come last.',
    stream(restoredPin),
    { query: [DRY_RUN, PURGE, MAX_REMOVALS, COMMAND], body: 'changes' },
  ),
  history: route(
    'GET /history',
    'Unpinned and overwritten pins as they were before, newest first.',
    stream(historyEntry),
    { query: [HISTORY_CID, OPERATION] },
  ),
  operations: route(
    'GET /history/operations',
    'The operations that unpinned or overwrote pins, newest first.',
    stream(operationSummary),
    { query: [OPERATIONS_LIMIT] },
  ),
  undo: route(
    'POST /history/:operation/undo',
    'Bring back the pins that an operation unpinned or overwrote. Removes nothing.',
    stream(restoredPin),
    { query: [DRY_RUN] },
  ),
  purge: route(
    'POST /history/:operation/purge',
    'End the grace period of an operation on every peer: garbage collection may then delete its content.',
    stream(purged),
  ),
  // Not `/history/purge`: the path above is redirected there if its operation is empty.
  purgeAll: route('POST /history/purge-all', 'The same for all operations.', stream(purged)),
  reloadConfig: route(
    'POST /config/reload',
    'Read service.json of this peer again. Tells what has changed, and what needs a restart.',
    one(configReload),
  ),
  openapi: route('GET /openapi.json', 'This document.', one(anyJson('OpenApi'))),
} as const

export type RouteName = keyof typeof ROUTES
export type AnswerOf<N extends RouteName> = (typeof ROUTES)[N]['answer']
/** The type of the answer of a route, or of one item if it is a list. */
export type ValueOf<N extends RouteName> = AnswerOf<N> extends { codec: Codec<infer T> } ? T : undefined

/** The first part of paths for `pinPath` and `unpinPath`. */
export { PATH_NAMESPACES } from '@cluster/interface'
