import type { AddInput } from '@cluster/importer/input'
import { addSourcesOf } from '@cluster/importer/input'
import type {
  AddedOutput,
  AddOptions,
  CidText,
  GlobalPinInfo,
  PeerId,
  PeerInfo,
  Pin,
  PinOptions,
  PinSort,
  PinsetCheck,
  SizedPin,
  StateChange,
  StatusFilter,
  UnixNanos,
  VerifyOptions,
} from '@cluster/interface'
import { formatTime } from '@cluster/interface'
import { ACCOUNT_HEADER, formatStatusFilter, formatTypeFilter, UNKNOWN_SIZES_HEADER } from '@cluster/interface/api'
import { type AccountCalls, accountCalls } from './account-calls.ts'
import { AllocationNames, peerNames } from './allocation-names.ts'
import { type BulkCalls, bulkCalls } from './bulk-calls.ts'
import { type ContentCalls, contentCalls, pathParams } from './content-calls.ts'
import { type CallOptions, Exchange, type ReadOptions } from './exchange.ts'
import { withFormatHint } from './format-refusal.ts'
import { type GatewayCalls, gatewayCalls } from './gateway-calls.ts'
import { type HistoryCalls, historyCalls } from './history-calls.ts'
import { type Endpoint, parseHost } from './host.ts'
import { type Keys, keys, type MethodOptions, rejectUnknown, withKnownOptions } from './known-options.ts'
import { METHOD_OPTIONS } from './method-options.ts'
import { type OperatorCalls, operatorCalls } from './operator-calls.ts'
import { plainUpload, tokenUpload, type Upload, type Uploader, type UploadOptions } from './plain-upload.ts'
import { type Iterated, type Results, withAwaitableWrites } from './results.ts'
import { type RouteCalls, routeCalls } from './route-calls.ts'
import { addOptionEntries, type Entry, metadataEntries, pinOptionEntries, queryText } from './to-query.ts'
import type { Transport } from './transport.ts'
import { noDisk, type PathReader, type UploadCalls, type UploadSettings, uploadCalls } from './upload.ts'

export type Credentials =
  | { readonly user: string; readonly password: string }
  | { readonly token: string }
  /** Allows one call of `upload` or `add`. */
  | { readonly uploadToken: string }

export interface ClientOptions {
  /**
   * The address of the REST API: a URL, a multiaddress or `host:port`. Given several addresses, the client fails over
   * to the next when one is unreachable.
   */
  readonly host?: string | readonly string[]
  /** Use https for hosts given as multiaddress. */
  readonly tls?: boolean
  readonly auth?: Credentials | undefined
  /**
   * Makes an administrator act in this account: pins, uploads, listings, events and history are then the account's. Go
   * peers ignore this option.
   */
  readonly account?: string | undefined
  /** Timeout for a request, including reading its response. The default is 0, which means no limit. */
  readonly timeoutMs?: number
  readonly transport: Transport
}

export const CLIENT_OPTIONS: Keys<keyof ClientOptions> = keys(
  'host',
  'tls',
  'auth',
  'account',
  'timeoutMs',
  'transport',
)

export interface LocalOptions extends CallOptions {
  /** If true, the contacted peer handles the request alone, without involving the other peers. */
  readonly local?: boolean
}

export interface StatusOptions extends ReadOptions, LocalOptions {}

export interface StatusSelection extends StatusOptions, SelectionOptions {
  /** Only pins with fewer confirmed replicas than required. */
  readonly isUnderReplicated?: boolean
  /** Only pins without any confirmed replica. */
  readonly isUnavailable?: boolean
  /** Only pins that have their minimum of replicas, but not their maximum. */
  readonly isDegraded?: boolean
  /** Only pins whose replicas could span more failure domains. */
  readonly isMisplaced?: boolean
}

/**
 * Filters and pagination for listing pins or statuses. Go peers do not support these options, so the call fails before
 * it yields an item.
 */
export interface SelectionOptions {
  readonly limit?: number | undefined
  /** The CID of the last item on the previous page. The last page has fewer than `limit` items. */
  readonly cursor?: CidText | undefined
  readonly name?: string | undefined
  /** Only pins whose name, file names or metadata contain this text, or whose CID begins with it. Ignores case and accents. */
  readonly search?: string | undefined
  /** Only pins that are allocated to the peer with this id. */
  readonly holder?: PeerId | undefined
  readonly metadata?: Readonly<Record<string, string>>
  /** Only pins created at or after this time. */
  readonly after?: UnixNanos | undefined
  /** Only pins created at or before this time. */
  readonly before?: UnixNanos | undefined
  /** Leaves out the pins that store sites and takedowns. */
  readonly hidesRecords?: boolean
  /** Leaves out the pins that only objects in buckets need. */
  readonly hidesObjects?: boolean
}

export interface PinSelection extends ReadOptions, SelectionOptions {
  /** Number of pins to skip. They are counted before any filter but `hidesRecords` is applied. Skipping is cheap. */
  readonly skip?: number
  /**
   * Sorts pins newest first. Requires `limit`. For the next page, set `cursor` and `before` to the CID and timestamp of
   * the last pin.
   */
  readonly isNewestFirst?: boolean
  /**
   * Sorts pins largest first, and those of unknown size last. Requires `limit`. For later pages, `skip` counts matching
   * pins. The two add up to at most 10,000.
   */
  readonly isLargestFirst?: boolean
  /** Sorts pins in another order, with pages as for `isLargestFirst`. */
  readonly sort?: PinSort | undefined
  /** In a list by size, receives the number of matching pins whose size the peer does not know. */
  readonly onUnknownSizes?: (count: number) => void
  /** Only pins that expire at or before this time. */
  readonly expiresBefore?: UnixNanos
}

/**
 * The methods whose arguments differ from those that derive from their routes (`RouteCalls`).
 * A new route needs no entry. Each entry has a row in `METHOD_OPTIONS`.
 */
interface DeclaredCalls
  extends OperatorCalls,
    BulkCalls,
    HistoryCalls,
    ContentCalls,
    AccountCalls,
    GatewayCalls,
    UploadCalls {
  /** Limits the background copying of the whole cluster, or with undefined removes the limit. */
  movesLimit(bytesPerSecond: number | undefined, options?: CallOptions): Promise<void>
  peerAdd(peer: PeerId, options?: CallOptions): Promise<PeerInfo>
  add(sources: AddInput, add?: Partial<AddOptions>, options?: UploadOptions): Results<AddedOutput>
  /** `fileName` is the name reported in the response. It defaults to the name of the pin. */
  addCar(
    car: AsyncIterable<Uint8Array>,
    add?: Partial<AddOptions>,
    options?: UploadOptions & { readonly fileName?: string },
  ): Results<AddedOutput>
  /** `filter` is a bitmask of PinType values. */
  allocations(filter: number, options?: PinSelection): AsyncIterable<SizedPin>
  /**
   * Yields changes to the pinset as they happen, indefinitely. `since` is the log index of the last change that the
   * caller has seen; if it is omitted, only new changes are yielded. A change of type `replaced` means that the peer no
   * longer has all changes since that index, so the caller must re-read the whole pinset. If the connection drops, the
   * caller can connect to any peer and resume from the last index.
   */
  changes(options?: ReadOptions & { since?: number }): AsyncIterable<StateChange>
  statusAll(filter: StatusFilter, options?: StatusSelection): AsyncIterable<GlobalPinInfo>
  statusCids(cids: readonly CidText[], options?: StatusOptions): AsyncIterable<GlobalPinInfo>
  /** If an account has pinned the CID in both modes, `mode` selects the request. The default is the recursive one. */
  status(cid: CidText, options?: StatusOptions & { readonly mode?: Pin['mode'] | undefined }): Promise<GlobalPinInfo>
  pin(cid: CidText, pin?: Partial<PinOptions>, options?: CallOptions): Promise<Pin>
  /** `path` is `/ipfs/…`, `/ipns/…` or `/ipld/…`. */
  pinPath(path: string, pin?: Partial<PinOptions>, options?: CallOptions): Promise<Pin>
  /** Returns what `pin` would return, including allocations, but changes nothing. Go peers respond with 404. */
  pinDryRun(cid: CidText, pin?: Partial<PinOptions>, options?: ReadOptions): Promise<Pin>
  pinPathDryRun(path: string, pin?: Partial<PinOptions>, options?: ReadOptions): Promise<Pin>
  /**
   * Compares the pinset with the pins in each peer's IPFS daemon. Missing and corrupt blocks are fetched from other
   * peers. Yields each peer's result as soon as that peer has finished.
   */
  verify(options?: VerifyOptions & CallOptions): Results<PinsetCheck>
}

/** The routes that have no method, because another method serves their purpose. */
const WITHOUT_METHOD = [
  'unlimitMoves',
  'verifyCid',
  'purgeAll',
  'file',
  'tar',
  'objectContent',
  'live',
  'missingBlocks',
  'addBlocks',
  'merge',
] as const

/**
 * A client with a method for each route of the REST API. Methods throw RestError. A method that returns an async
 * iterable sends its request when the iteration starts. One that returns `Results` also sends it when it is awaited.
 */
export interface RestClient
  extends DeclaredCalls,
    Omit<RouteCalls, keyof DeclaredCalls | (typeof WITHOUT_METHOD)[number]> {}

export const DEFAULT_HOST = '/ip4/127.0.0.1/tcp/9094'

const authorization = (auth: Credentials | undefined): Readonly<Record<string, string>> => {
  if (auth === undefined) return {}
  const bearer = ['token', 'uploadToken'].find((key) => typeof auth === 'object' && key in auth)
  rejectUnknown('auth', auth, bearer === undefined ? ['user', 'password'] : [bearer])
  if ('uploadToken' in auth) return { authorization: `Bearer ${auth.uploadToken}` }
  if ('token' in auth) return { authorization: `Bearer ${auth.token}` }
  const bytes = new TextEncoder().encode(`${auth.user}:${auth.password}`)
  return { authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` }
}

const endpointsOf = ({ host = DEFAULT_HOST, tls }: ClientOptions): readonly [Endpoint, ...Endpoint[]] => {
  const [first = DEFAULT_HOST, ...others] = typeof host === 'string' ? [host] : host
  return [parseHost(first, tls), ...others.map((other) => parseHost(other, tls))]
}

const callOf = ({ signal, onAge }: ReadOptions) => ({ signal, onAge })
const readEntries = ({ consistent }: ReadOptions): readonly Entry[] => [['consistent', consistent || undefined]]
const selectionEntries = (o: SelectionOptions): readonly Entry[] => [
  ['limit', o.limit],
  ['cursor', o.cursor],
  ['name', o.name],
  ['search', o.search],
  ['holder', o.holder],
  ...metadataEntries(o.metadata),
  ['after', o.after === undefined ? undefined : formatTime(o.after)],
  ['before', o.before === undefined ? undefined : formatTime(o.before)],
  ['records', o.hidesRecords ? 'false' : undefined],
  ['objects', o.hidesObjects ? 'false' : undefined],
]
const statusEntries = (o: StatusOptions): readonly Entry[] => [['local', o.local || undefined], ...readEntries(o)]

const replicaEntries = ({
  isUnderReplicated,
  isUnavailable,
  isDegraded,
  isMisplaced,
}: StatusSelection): readonly Entry[] => [
  ['under-replicated', isUnderReplicated || undefined],
  ['unavailable', isUnavailable || undefined],
  ['degraded', isDegraded || undefined],
  ['misplaced', isMisplaced || undefined],
]

const selectionCall = (o: SelectionOptions, entries: readonly Entry[], filters: readonly Entry[] = []) => {
  const selection = [...selectionEntries(o), ...filters]
  return {
    query: queryText([...entries, ...selection]),
    requiresNdjson: selection.some(([, value]) => value !== undefined),
  }
}

/**
 * Creates a client with the given transport, whose uploads are never incremental. Throws TypeError for an invalid host
 * or an unknown option.
 */
export function createRestClient(options: ClientOptions): RestClient {
  rejectUnknown('client', options, CLIENT_OPTIONS)
  return clientWith({ uploader: plainUpload, readPath: noDisk }, options)
}

const orderEntries = (o: PinSelection) =>
  [
    ['largest', o.isLargestFirst || undefined],
    ['newest', o.isNewestFirst || undefined],
    ['sort', o.sort],
  ] as const

/** What differs between Node and browsers, besides the transport. */
interface Platform {
  readonly uploader: Uploader
  readonly readPath: PathReader
}

function addCalls(exchange: Exchange, platform: Platform, { auth }: ClientOptions) {
  const uploader = auth !== undefined && 'uploadToken' in auth ? tokenUpload : platform.uploader
  const send = (
    sources: Upload['sources'],
    add: Partial<AddOptions>,
    { publish, ...o }: UploadOptions & Pick<UploadSettings, 'publish'> = {},
  ) =>
    new AllocationNames(exchange, o).stream(add, (options) => {
      const query = queryText([...addOptionEntries(options), ['publish', publish || undefined]])
      return uploader(exchange, { ...o, sources, options, query })
    })
  return {
    add: (input, add = {}, o) => withFormatHint(send(addSourcesOf(input, add), add, o), add),
    addCar: (content, add = {}, { fileName = add.name || 'archive.car', ...o } = {}) =>
      withFormatHint(send([{ type: 'file', path: fileName, content }], { ...add, format: 'car' }, o), add),
    ...uploadCalls((input, add, o) => send(addSourcesOf(input, add), add, o), platform.readPath),
  } satisfies Iterated<Pick<DeclaredCalls, 'add' | 'addCar' | 'upload'>>
}

export function clientWith(platform: Platform, options: ClientOptions): RestClient {
  const exchange = new Exchange({
    endpoints: endpointsOf(options),
    transport: options.transport,
    headers: {
      ...authorization(options.auth),
      ...(options.account !== undefined && { [ACCOUNT_HEADER]: options.account }),
    },
    timeoutMs: options.timeoutMs ?? 0,
  })
  const calls = routeCalls(exchange)
  const names = (call: CallOptions | undefined) => new AllocationNames(exchange, call)
  const client: Iterated<RestClient> & Partial<Pick<RouteCalls, (typeof WITHOUT_METHOD)[number]>> = {
    ...calls,
    ...operatorCalls(exchange),
    ...bulkCalls(exchange),
    ...accountCalls(exchange, calls),
    ...gatewayCalls(exchange, calls),
    ...historyCalls(calls),
    ...contentCalls(exchange),
    ...addCalls(exchange, platform, options),
    peerNames: (o) => peerNames(exchange, o),
    movesLimit: (limit, o) => (limit === undefined ? calls.unlimitMoves(o) : calls.movesLimit(limit, o)),
    peerAdd: (peer, o) => exchange.one('peerAdd', { ...o, body: JSON.stringify({ peer_id: peer }) }),
    allocations: (filter, o = {}) =>
      exchange.stream('allocations', {
        ...callOf(o),
        onHeaders: (header) => {
          const count = Number(header(UNKNOWN_SIZES_HEADER.toLowerCase()))
          if (Number.isSafeInteger(count)) o.onUnknownSizes?.(count)
        },
        ...selectionCall(o, [
          ['filter', formatTypeFilter(filter)],
          ['skip', o.skip],
          ...orderEntries(o),
          ['expires-before', o.expiresBefore === undefined ? undefined : formatTime(o.expiresBefore)],
          ...readEntries(o),
        ]),
      }),
    changes: (o = {}) =>
      exchange.stream('changes', {
        ...callOf(o),
        isEndless: true,
        query: queryText([['since', o.since], ...readEntries(o)]),
      }),
    statusAll: (filter, o = {}) =>
      exchange.stream('statusAll', {
        ...callOf(o),
        ...selectionCall(o, [...statusEntries(o), ['filter', formatStatusFilter(filter)]], replicaEntries(o)),
      }),
    async *statusCids(cids, o = {}) {
      // A request without CIDs would list all pins.
      if (cids.length === 0) return
      yield* exchange.stream('statusAll', {
        ...callOf(o),
        query: queryText([...statusEntries(o), ['cids', cids.join()]]),
      })
    },
    status: (hash, o = {}) =>
      exchange.one('status', {
        ...callOf(o),
        params: { hash },
        query: queryText([...statusEntries(o), ['mode', o.mode]]),
      }),
    pin: async (hash, pin = {}, o) =>
      exchange.one('pin', { ...o, params: { hash }, query: queryText(pinOptionEntries(await names(o).resolve(pin))) }),
    pinPath: async (path, pin = {}, o) =>
      exchange.one('pinPath', {
        ...o,
        params: pathParams(path),
        query: queryText(pinOptionEntries(await names(o).resolve(pin))),
      }),
    pinDryRun: async (hash, pin = {}, o = {}) =>
      exchange.one('plan', {
        ...callOf(o),
        params: { hash },
        query: queryText([...pinOptionEntries(await names(o).resolve(pin)), ...readEntries(o)]),
      }),
    pinPathDryRun: async (path, pin = {}, o = {}) =>
      exchange.one('planPath', {
        ...callOf(o),
        params: pathParams(path),
        query: queryText([...pinOptionEntries(await names(o).resolve(pin)), ...readEntries(o)]),
      }),
    verify: ({ cid, ...o } = {}) => (cid === undefined ? calls.verify(o) : calls.verifyCid(cid, o)),
  }
  for (const name of WITHOUT_METHOD) delete client[name]
  return withKnownOptions(
    withAwaitableWrites<RestClient>(client),
    METHOD_OPTIONS satisfies MethodOptions<DeclaredCalls>,
  )
}
