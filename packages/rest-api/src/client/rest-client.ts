import type {
  AddedOutput,
  AddOptions,
  AddSource,
  Alert,
  Bandwidth,
  CidText,
  ClusterOverview,
  ConfigValue,
  ConnectGraph,
  ContentEntry,
  GlobalPinInfo,
  Metric,
  MetricHistory,
  PeerId,
  PeerInfo,
  PeerStatus,
  Pin,
  PinExplanation,
  PinOptions,
  PinsetCheck,
  RepoGc,
  SizedPin,
  StateChange,
  StatusFilter,
  UnixNanos,
  VerifyOptions,
} from '@cluster/interface'
import { formatTime } from '@cluster/interface'
import { cleanPath } from '../contract/clean-path.ts'
import { formatTypeFilter } from '../contract/pin-json.ts'
import { ROUTES } from '../contract/routes.ts'
import { formatStatusFilter } from '../contract/status-json.ts'
import { type AdminCalls, adminCalls } from './admin-calls.ts'
import { type CallOptions, Exchange, type ReadOptions } from './exchange.ts'
import { type HistoryCalls, historyCalls } from './history-calls.ts'
import { type Endpoint, parseHost } from './host.ts'
import { withDryRunCheck } from './known-options.ts'
import { multipartBody } from './multipart-body.ts'
import { type OperatorCalls, operatorCalls } from './operator-calls.ts'
import { addOptionEntries, type Entry, pinOptionEntries, queryText } from './to-query.ts'
import type { Transport } from './transport.ts'

export type Credentials = { readonly user: string; readonly password: string } | { readonly token: string }

export interface ClientOptions {
  /** URL, multiaddress or `host:port`. If there are several, the next one is tried when one does not answer. */
  readonly host?: string | readonly string[]
  /** Use https for hosts given as multiaddress. */
  readonly tls?: boolean
  readonly auth?: Credentials
  /** Milliseconds for a whole request with its answer. The default is 0, which means no limit. */
  readonly timeoutMs?: number
  readonly transport: Transport
}

export const CLIENT_OPTIONS = {
  host: true,
  tls: true,
  auth: true,
  timeoutMs: true,
  transport: true,
} as const satisfies Record<keyof ClientOptions, true>

export interface LocalOptions extends CallOptions {
  /** Only the status on the contacted peer. */
  readonly local?: boolean
}

export interface StatusOptions extends ReadOptions, LocalOptions {}

export interface StatusSelection extends StatusOptions, SelectionOptions {
  /** Only pins with fewer confirmed replicas than required. */
  readonly isUnderReplicated?: boolean
  /** Only pins without any confirmed replica. A peer without `replicaHealth` lists the under-replicated ones instead. */
  readonly isUnavailable?: boolean
  /** @deprecated Use `isUnderReplicated`. */
  readonly isScarce?: boolean
}

/** Selects pins of a list. Go peers do not support this: then the call fails before the first item. */
export interface SelectionOptions {
  readonly limit?: number
  /** The CID of the last item of the page before. The last page has fewer than `limit` items. */
  readonly cursor?: CidText
  readonly name?: string
  /** In the name, the CID or the metadata. Its case does not matter. */
  readonly search?: string
  /** Allocated to this peer. */
  readonly holder?: PeerId
  readonly metadata?: Readonly<Record<string, string>>
  /** Pinned at this time or later. */
  readonly after?: UnixNanos
  /** Pinned at this time or earlier. */
  readonly before?: UnixNanos
}

export interface PinSelection extends ReadOptions, SelectionOptions {
  /** How many pins to skip before the selection applies. This is fast. */
  readonly skip?: number
  /** The newest first. It needs a limit. For the next page, `cursor` and `before` are CID and time of the last pin. */
  readonly isNewestFirst?: boolean
  /** They expire at this time or earlier. */
  readonly expiresBefore?: UnixNanos
}

/** All routes of the REST API. Errors are RestError. The request for a list is sent when its iteration starts. */
export interface RestClient extends OperatorCalls, AdminCalls, HistoryCalls {
  id(options?: CallOptions): Promise<PeerInfo>
  version(options?: CallOptions): Promise<string>
  peers(options?: CallOptions): AsyncIterable<PeerInfo>
  peerAdd(peer: PeerId, options?: CallOptions): Promise<PeerInfo>
  add(
    sources: AsyncIterable<AddSource> | Iterable<AddSource>,
    add?: Partial<AddOptions>,
    options?: CallOptions,
  ): AsyncIterable<AddedOutput>
  /** `fileName` is the name in the answer. By default it is the name of the pin. */
  addCar(
    car: AsyncIterable<Uint8Array>,
    add?: Partial<AddOptions>,
    options?: CallOptions & { readonly fileName?: string },
  ): AsyncIterable<AddedOutput>
  /** `filter` is a sum of PinType bits. */
  allocations(filter: number, options?: PinSelection): AsyncIterable<SizedPin>
  /**
   * Yields changes of the pinset as they happen, without an end. `since` is the index of the last known change; without
   * it, only new changes come. The change `replaced` means that the peer does not have all changes since then: read the
   * whole pinset again. If the connection breaks, continue with the last index, on any peer.
   */
  changes(options?: ReadOptions & { since?: number }): AsyncIterable<StateChange>
  allocation(cid: CidText, options?: ReadOptions): Promise<SizedPin>
  statusAll(filter: StatusFilter, options?: StatusSelection): AsyncIterable<GlobalPinInfo>
  statusCids(cids: readonly CidText[], options?: StatusOptions): AsyncIterable<GlobalPinInfo>
  status(cid: CidText, options?: StatusOptions): Promise<GlobalPinInfo>
  recover(cid: CidText, options?: LocalOptions): Promise<GlobalPinInfo>
  recoverAll(options?: LocalOptions): AsyncIterable<GlobalPinInfo>
  pin(cid: CidText, pin?: Partial<PinOptions>, options?: CallOptions): Promise<Pin>
  /** `path` is `/ipfs/…`, `/ipns/…` or `/ipld/…`. */
  pinPath(path: string, pin?: Partial<PinOptions>, options?: CallOptions): Promise<Pin>
  /** Gives the result that `pin` would have, with the allocations, but changes nothing. A Go peer answers 404. */
  pinDryRun(cid: CidText, pin?: Partial<PinOptions>, options?: ReadOptions): Promise<Pin>
  pinPathDryRun(path: string, pin?: Partial<PinOptions>, options?: ReadOptions): Promise<Pin>
  /** Explains the status of a pin on each peer, and says what to do. */
  explain(cid: CidText, options?: ReadOptions): Promise<PinExplanation>
  /**
   * Compares the pinset with the pins in the IPFS daemon of each peer. Missing and damaged blocks are fetched from
   * other peers. Yields one item for each peer, when it has finished.
   */
  verify(options?: VerifyOptions & CallOptions): AsyncIterable<PinsetCheck>
  unpin(cid: CidText, options?: CallOptions): Promise<Pin>
  unpinPath(path: string, options?: CallOptions): Promise<Pin>
  /** What the folder at an IPFS path has. Of a file, the file alone. A Go peer answers 404. */
  folder(path: string, options?: CallOptions): AsyncIterable<ContentEntry>
  repoGc(options?: LocalOptions): Promise<readonly RepoGc[]>
  graph(options?: CallOptions): Promise<ConnectGraph>
  alerts(options?: CallOptions): Promise<readonly Alert[]>
  bandwidth(options?: CallOptions): Promise<ReadonlyMap<string, Bandwidth>>
  metrics(name: string, options?: CallOptions): Promise<readonly Metric[]>
  /** How a metric that is a number changed on each peer. A Go peer answers 404. */
  metricHistory(name: string, options?: CallOptions): Promise<readonly MetricHistory[]>
  /** How each peer is, and how many pins there are. It reads no pins. A Go peer answers 404. */
  overview(options?: CallOptions): Promise<ClusterOverview>
  /** The latest lines of the log of a peer. None if it does not show them. A Go peer answers 404. */
  peerLog(peer: PeerId, options?: CallOptions): Promise<readonly string[]>
  /** What a peer runs with, without secrets. A Go peer answers 404. */
  peerConfig(peer: PeerId, options?: CallOptions): Promise<readonly ConfigValue[]>
  /** Has a browser send a cookie in place of `auth` from now on. */
  login(options?: CallOptions): Promise<void>
  logout(options?: CallOptions): Promise<void>
  metricNames(options?: CallOptions): Promise<readonly string[]>
  token(options?: CallOptions): Promise<string>
  health(options?: CallOptions): Promise<void>
  /** This works also while the peer is not ready. */
  ready(options?: CallOptions): Promise<PeerStatus>
  /** From which level on this peer writes log lines, such as `info,pintracker:debug`. A Go peer answers 404. */
  logLevels(options?: CallOptions): Promise<string>
  /** Changes the levels that the text names, until the next start. Gives all. */
  setLogLevels(levels: string, options?: CallOptions): Promise<string>
  /** The OpenAPI document of the peer that answers. */
  openapi(options?: CallOptions): Promise<unknown>
}

export const DEFAULT_HOST = '/ip4/127.0.0.1/tcp/9094'

const authorization = (auth: Credentials | undefined): Readonly<Record<string, string>> => {
  if (auth === undefined) return {}
  if ('token' in auth) return { authorization: `Bearer ${auth.token}` }
  const bytes = new TextEncoder().encode(`${auth.user}:${auth.password}`)
  return { authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` }
}

const endpointsOf = ({ host = DEFAULT_HOST, tls }: ClientOptions): readonly [Endpoint, ...Endpoint[]] => {
  const [first = DEFAULT_HOST, ...others] = typeof host === 'string' ? [host] : host
  return [parseHost(first, tls), ...others.map((other) => parseHost(other, tls))]
}

/**
 * The parts of an IPFS path for the route. The path is cleaned, since peers redirect others, such as those with a slash
 * at the end.
 */
const pathParams = (path: string): Record<string, string> => {
  const [, namespace = '', ...rest] = cleanPath(path).split('/')
  return { namespace, '*': rest.join('/') }
}

const localQuery = ({ local }: LocalOptions) => queryText([['local', local || undefined]])
const signalOf = ({ signal }: CallOptions) => ({ signal })
const callOf = ({ signal, onAge }: ReadOptions) => ({ signal, onAge })
const readEntries = ({ consistent }: ReadOptions): readonly Entry[] => [['consistent', consistent || undefined]]
const selectionEntries = (o: SelectionOptions): readonly Entry[] => [
  ['limit', o.limit],
  ['cursor', o.cursor],
  ['name', o.name],
  ['search', o.search],
  ['holder', o.holder],
  ...Object.entries(o.metadata ?? {}).map(([key, value]): Entry => [`meta-${key}`, value]),
  ['after', o.after === undefined ? undefined : formatTime(o.after)],
  ['before', o.before === undefined ? undefined : formatTime(o.before)],
]
const statusEntries = (o: StatusOptions): readonly Entry[] => [['local', o.local || undefined], ...readEntries(o)]

/** `scarce` is sent with both filters: an older peer ignores the new names, and would list every pin. */
const replicaEntries = ({ isUnderReplicated, isUnavailable, isScarce }: StatusSelection): readonly Entry[] => [
  ['under-replicated', isUnderReplicated || undefined],
  ['unavailable', isUnavailable || undefined],
  ['scarce', isUnderReplicated || isUnavailable || isScarce || undefined],
]

const selectionCall = (o: SelectionOptions, entries: readonly Entry[], filters: readonly Entry[] = []) => {
  const selection = [...selectionEntries(o), ...filters]
  return {
    query: queryText([...entries, ...selection]),
    mustBeLines: selection.some(([, value]) => value !== undefined),
  }
}

const multipart = (sources: AsyncIterable<AddSource> | Iterable<AddSource>) => {
  const boundary = crypto.randomUUID()
  const headers = { 'content-type': `multipart/form-data; boundary=${boundary}` }
  return { headers, body: multipartBody(sources, boundary) }
}

/** Creates a client with any transport. Throws TypeError if the host is not valid. */
export const createRestClient = (options: ClientOptions): RestClient => {
  const exchange = new Exchange({
    endpoints: endpointsOf(options),
    transport: options.transport,
    headers: authorization(options.auth),
    timeoutMs: options.timeoutMs ?? 0,
  })
  const { codec: addedOutput } = ROUTES.add.answer
  const { codec: peerInfo } = ROUTES.peers.answer
  const { codec: storedPin } = ROUTES.allocations.answer
  const { codec: stateChange } = ROUTES.changes.answer
  const { codec: contentEntry } = ROUTES.folder.answer
  const { codec: pinsetCheck } = ROUTES.verify.answer
  const { codec: globalPinInfo } = ROUTES.statusAll.answer
  return withDryRunCheck<RestClient>({
    ...operatorCalls(exchange),
    ...adminCalls(exchange),
    ...historyCalls(exchange),
    id: (o) => exchange.one('id', o),
    version: (o) => exchange.one('version', o),
    peers: (o) => exchange.stream('peers', peerInfo, o),
    peerAdd: (peer, o) => exchange.one('peerAdd', { ...o, body: JSON.stringify({ peer_id: peer }) }),
    add: (sources, add = {}, o) =>
      exchange.added(addedOutput, { ...o, query: queryText(addOptionEntries(add)), ...multipart(sources) }),
    addCar: (content, add = {}, { fileName = add.name || 'archive.car', ...o } = {}) =>
      exchange.added(addedOutput, {
        ...o,
        query: queryText(addOptionEntries({ ...add, format: 'car' })),
        ...multipart([{ type: 'file', path: fileName, content }]),
      }),
    allocations: (filter, o = {}) =>
      exchange.stream('allocations', storedPin, {
        ...callOf(o),
        ...selectionCall(o, [
          ['filter', formatTypeFilter(filter)],
          ['skip', o.skip],
          ['newest', o.isNewestFirst || undefined],
          ['expires-before', o.expiresBefore === undefined ? undefined : formatTime(o.expiresBefore)],
          ...readEntries(o),
        ]),
      }),
    changes: (o = {}) =>
      exchange.stream('changes', stateChange, {
        ...callOf(o),
        isEndless: true,
        query: queryText([['since', o.since], ...readEntries(o)]),
      }),
    allocation: (hash, o = {}) =>
      exchange.one('allocation', { ...callOf(o), params: { hash }, query: queryText(readEntries(o)) }),
    statusAll: (filter, o = {}) =>
      exchange.stream('statusAll', globalPinInfo, {
        ...callOf(o),
        ...selectionCall(o, [...statusEntries(o), ['filter', formatStatusFilter(filter)]], replicaEntries(o)),
      }),
    statusCids: (cids, o = {}) =>
      exchange.stream('statusAll', globalPinInfo, {
        ...callOf(o),
        query: queryText([...statusEntries(o), ['cids', cids.join()]]),
      }),
    status: (hash, o = {}) =>
      exchange.one('status', { ...callOf(o), params: { hash }, query: queryText(statusEntries(o)) }),
    recover: (hash, o = {}) => exchange.one('recover', { ...signalOf(o), params: { hash }, query: localQuery(o) }),
    recoverAll: (o = {}) => exchange.stream('recoverAll', globalPinInfo, { ...signalOf(o), query: localQuery(o) }),
    pin: async (hash, pin = {}, o) =>
      exchange.one('pin', { ...o, params: { hash }, query: queryText(pinOptionEntries(pin)) }),
    pinPath: async (path, pin = {}, o) =>
      exchange.one('pinPath', { ...o, params: pathParams(path), query: queryText(pinOptionEntries(pin)) }),
    pinDryRun: async (hash, pin = {}, o = {}) =>
      exchange.one('plan', {
        ...callOf(o),
        params: { hash },
        query: queryText([...pinOptionEntries(pin), ...readEntries(o)]),
      }),
    pinPathDryRun: async (path, pin = {}, o = {}) =>
      exchange.one('planPath', {
        ...callOf(o),
        params: pathParams(path),
        query: queryText([...pinOptionEntries(pin), ...readEntries(o)]),
      }),
    explain: (hash, o = {}) =>
      exchange.one('explain', { ...callOf(o), params: { hash }, query: queryText(readEntries(o)) }),
    verify: ({ cid, isWhole, ...o } = {}) =>
      cid === undefined
        ? exchange.stream('verify', pinsetCheck, {
            ...signalOf(o),
            query: queryText([['whole', isWhole || undefined], ...statusEntries(o)]),
          })
        : exchange.stream('verifyCid', pinsetCheck, { ...signalOf(o), params: { hash: cid }, query: localQuery(o) }),
    unpin: (hash, o) => exchange.one('unpin', { ...o, params: { hash } }),
    unpinPath: (path, o) => exchange.one('unpinPath', { ...o, params: pathParams(path) }),
    folder: (path, o) => exchange.stream('folder', contentEntry, { ...o, params: pathParams(path) }),
    repoGc: (o = {}) => exchange.one('repoGc', { ...signalOf(o), query: localQuery(o) }),
    graph: (o) => exchange.one('graph', o),
    alerts: (o) => exchange.one('alerts', o),
    bandwidth: (o) => exchange.one('bandwidth', o),
    metrics: (name, o) => exchange.one('metrics', { ...o, params: { name } }),
    metricHistory: (name, o) => exchange.one('metricHistory', { ...o, params: { name } }),
    overview: (o) => exchange.one('overview', o),
    peerLog: (peer, o) => exchange.one('peerLog', { ...o, params: { peer } }),
    peerConfig: (peer, o) => exchange.one('peerConfig', { ...o, params: { peer } }),
    login: (o) => exchange.one('login', o),
    logout: (o) => exchange.one('logout', o),
    metricNames: (o) => exchange.one('metricNames', o),
    token: (o) => exchange.one('token', o),
    health: (o) => exchange.one('health', o),
    ready: (o) => exchange.one('ready', o),
    logLevels: (o) => exchange.one('logLevels', o),
    setLogLevels: (levels, o) => exchange.one('setLogLevels', { ...o, query: queryText([['set', levels]]) }),
    openapi: (o) => exchange.one('openapi', o),
  })
}
