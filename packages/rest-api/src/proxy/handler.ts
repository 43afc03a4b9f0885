import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Operations } from '@cluster/interface'
import { ClusterError, isClusterError } from '@cluster/interface'
import type { Access } from '@cluster/interface/api'
import { decodePercent } from '@cluster/runtime/text'
import type { Endpoint } from '../client/host.ts'
import { type Refusal, refusalOf, type Users } from '../http/authentication.ts'
import { Authorization, type Caller, requireAccess, responseOf } from '../http/authorization.ts'
import { parseKuboBoolean } from '../http/booleans.ts'
import { hidesItsPage, isCrossSite, isGatewayPage } from '../http/csrf.ts'
import { isUnexpected } from '../http/error-status.ts'
import type { HttpServiceDeps } from '../http/http-service.ts'
import { type Names, namesOf } from '../http/parameter-names.ts'
import { parseQuery } from '../http/query.ts'
import { setRequestInfo } from '../http/request-info.ts'
import { gatewayOf, knownPeersOf, type ServedCluster } from '../http/served-cluster.ts'
import { cleanedTarget } from '../http/url.ts'
import { add } from './add.ts'
import { ADD_PARAMETERS, ADD_SHORT_NAMES } from './add-parameters.ts'
import { cat } from './cat.ts'
import { pinAdd, pinRemove, pinUpdate, refusePin } from './commands.ts'
import type { IpfsProxyConfig } from './config.ts'
import { dagImport } from './dag-import.ts'
import { type CommandRequest, Exchange, ipfsError } from './exchange.ts'
import { ALLOW_ORIGIN, ExtractedHeaders } from './extracted-headers.ts'
import { originForm } from './forwarding.ts'
import { get } from './get.ts'
import { id, version } from './identity.ts'
import type { ImportSettingsDeps } from './import-settings.ts'
import { createIpfsNode, noIpfsNode } from './ipfs-node.ts'
import { filesStat, ls } from './ls.ts'
import { Parameters } from './parameters.ts'
import { createPassThrough } from './pass-through.ts'
import { pinList } from './pin-list.ts'
import { blockPut, dagPut } from './put.ts'
import { repoGc, repoStat } from './repo.ts'
import { timeoutOf } from './timeout.ts'
import { admissionOf, corsFor, type ProxyCors } from './web-apps.ts'

interface Intercepted {
  readonly access: Access
  readonly run: (exchange: Exchange, deps: ImportSettingsDeps) => Promise<void>
  /** The argument of this read-only command may be in the path: `/COMMAND/{arg}`. That of a write always may. */
  readonly argument?: true
  /** The parameter that makes the command pin, and its default. A request that does not pin goes to the daemon. */
  readonly pinsWith?: readonly [name: string, fallback: boolean]
  /** If there is a daemon, it answers administrators. It cannot answer accounts, since it would serve anybody's content. */
  readonly prefersDaemon?: true
  /** Maps short parameter names to long ones. */
  readonly short: ReadonlyMap<string, string>
  /**
   * The names of the parameters that affect what the command changes. Requests are checked for misspellings of these
   * names. For a read-only command, the value is `'reads'`.
   */
  readonly writes: Names | 'reads'
}

const PREFIX = '/api/v0/'
const METHODS = new Set(['POST', 'GET', 'PUT'])

/** Kubo's short parameter names: the global ones, plus those of one command. */
const short = (names: Readonly<Record<string, string>> = {}): ReadonlyMap<string, string> =>
  new Map(Object.entries({ enc: 'encoding', L: 'local', ...names }))

/** A command that stores blocks in the daemon, and pins them if the parameter `name` is true. */
const storing = (run: Intercepted['run'], name: string, fallback: boolean): Intercepted => ({
  access: 'admin',
  run,
  pinsWith: [name, fallback],
  short: short(),
  writes: namesOf([name]),
})

/** A read-only command that the cluster answers in place of a daemon. */
const emulated = (run: Intercepted['run'], access: Access, names?: Record<string, string>): Intercepted => ({
  access,
  run,
  prefersDaemon: true,
  short: short(names),
  writes: 'reads',
})

/** All other requests go to the daemon, which knows no accounts. */
const PASS_THROUGH: Access = 'admin'

/** The commands that the cluster intercepts (docs/internals/go/ipfs-proxy.md#commands). */
export const INTERCEPTED: ReadonlyMap<string, Intercepted> = new Map<string, Intercepted>([
  [
    'pin/add',
    {
      access: 'pin',
      run: pinAdd,
      short: short({ r: 'recursive', n: 'name' }),
      writes: namesOf(['recursive', 'name', 'type']),
    },
  ],
  [
    'pin/rm',
    {
      access: 'unpin',
      run: pinRemove,
      short: short({ r: 'recursive' }),
      writes: namesOf(['recursive']),
    },
  ],
  [
    'pin/ls',
    {
      access: 'read',
      run: pinList,
      argument: true,
      short: short({ t: 'type', q: 'quiet', n: 'name', s: 'stream' }),
      writes: 'reads',
    },
  ],
  ['pin/update', { access: 'admin', run: pinUpdate, short: short(), writes: namesOf(['unpin']) }],
  ['add', { access: 'add', run: add, short: short(ADD_SHORT_NAMES), writes: namesOf(ADD_PARAMETERS) }],
  ['repo/stat', { access: 'admin', run: repoStat, short: short({ s: 'size-only', H: 'human' }), writes: 'reads' }],
  ['repo/gc', { access: 'admin', run: repoGc, short: short({ q: 'quiet' }), writes: namesOf([]) }],
  ['block/put', storing(blockPut, 'pin', false)],
  ['dag/put', storing(dagPut, 'pin', false)],
  ['dag/import', storing(dagImport, 'pin-roots', true)],
  ['object/put', storing(refusePin, 'pin', false)],
  ['urlstore/add', storing(refusePin, 'pin', true)],
  ['cat', emulated(cat, 'read', { o: 'offset', l: 'length' })],
  ['ls', emulated(ls, 'read', { s: 'stream', S: 'sort-size' })],
  ['get', emulated(get, 'read', { a: 'archive', C: 'compress', l: 'compression-level' })],
  ['files/stat', emulated(filesStat, 'read')],
  ['version', emulated(version, 'any')],
  ['id', emulated(id, 'any')],
])

interface Match extends CommandRequest, Pick<Intercepted, 'access' | 'run' | 'prefersDaemon'> {
  readonly path: string
}

/** Finds the command of a path. Kubo takes one more segment, even an empty one, as an argument, and runs the command. */
function commandAt(path: string): readonly [command?: Intercepted | undefined, arg?: string | undefined] {
  const slash = path.lastIndexOf('/')
  if (slash < 0 || INTERCEPTED.has(path)) return [INTERCEPTED.get(path)]
  const command = INTERCEPTED.get(path.slice(0, slash))
  const arg = path.slice(slash + 1) || undefined
  return command?.writes !== 'reads' || (command.argument && arg) ? [command, arg] : []
}

/** Matches a request to an intercepted command. Returns undefined if it must be forwarded to the daemon. */
const matchOf = ({ method = '' }: IncomingMessage, target: string): Match | undefined => {
  const [encoded = '', ...search] = target.split('?')
  const decoded = decodePercent(encoded)
  if (!METHODS.has(method) || !decoded?.startsWith(PREFIX)) return undefined
  const [command, arg] = commandAt(decoded.slice(PREFIX.length))
  if (command === undefined) return undefined
  const { short, writes, pinsWith, ...others } = command
  const parameters = new Parameters(search.join('?'), short, writes === 'reads' ? undefined : writes)
  if (pinsWith !== undefined && !parameters.mistake) {
    const [name, fallback] = pinsWith
    // The daemon knows only the exact name of the parameter, so its reading of the query must not pin either.
    const readings = [parameters.query, parseQuery(search.join('?'))]
    if (readings.every((query) => parseKuboBoolean(query.get(name) ?? String(fallback)) !== true)) return undefined
  }
  return { ...others, path: encoded, arg, parameters }
}

/** The commands whose output is raw bytes in any encoding. */
const RAW: ReadonlySet<Intercepted['run']> = new Set([cat, get])

const failWithoutDaemon: Intercepted['run'] = async () => {
  throw new ClusterError('NO_IPFS_DAEMON', {})
}

const checkEncoding = (parameters: Parameters): void => {
  const encoding = parameters.text('encoding') || 'json'
  if (encoding !== 'json')
    parameters.reject('encoding', `cannot be ${JSON.stringify(encoding)}: the cluster only supports json`)
}

/** The response has none of the daemon's headers, because a refused request must not reach the daemon. */
function refuse(res: ServerResponse, refusal: Refusal): void {
  const { status, headers } = responseOf(refusal, res.req)
  res.writeHead(status, { ...headers, 'Content-Type': 'application/json' }).end(ipfsError(refusal.message))
}

export interface ProxyHandler {
  handle(req: IncomingMessage, res: ServerResponse): void
  close(): void
}

/** `endpoint` is the address of the daemon's RPC. Undefined if there is no daemon. */
export const createProxyHandler = (
  deps: Omit<IpfsProxyDeps, 'api'> & { readonly api: Operations; readonly cluster: ServedCluster },
  config: IpfsProxyConfig,
  endpoint: Endpoint | undefined,
): ProxyHandler => {
  const { clock, logger } = deps
  for (const [name, command] of INTERCEPTED) requireAccess(name, command)
  const node = endpoint === undefined ? noIpfsNode : createIpfsNode(endpoint)
  const extracted = new ExtractedHeaders(node, config, deps)
  const passThrough = createPassThrough({ node, clock, logger })

  const allow =
    endpoint === undefined
      ? 'the origin is listed in api.restapi.cors_allowed_origins of this peer, where "*" does not count, and POST in its cors_allowed_methods'
      : 'the origin is allowed in API.HTTPHeaders of the IPFS daemon, where "*" counts only for requests with credentials'
  const authorization = new Authorization({
    ...deps,
    users: () => null,
    fallbackUsers: deps.users,
    listsOrigin: (origin) =>
      endpoint === undefined ? corsFor(origin, deps.cors?.()) !== undefined : extracted.listsOrigin(origin),
    howToList: allow,
  })

  const respond = async (req: IncomingMessage, res: ServerResponse, match: Match, caller: Caller): Promise<void> => {
    const api = caller.view ?? deps.api
    const own = ['Server', `ipfs-cluster/ipfsproxy/${api.version()}`]
    const daemonHeaders = await extracted.for(req, match.path)
    const exchange = new Exchange(res, match, [...daemonHeaders, ...own])
    try {
      // Cross-site requests are only allowed if the CORS settings allow them. This includes read-only commands, since
      // all of Kubo's commands are POST requests.
      if (isCrossSite(req) && !daemonHeaders.includes(ALLOW_ORIGIN) && !res.hasHeader(ALLOW_ORIGIN))
        throw new ClusterError('FOREIGN_PAGE', { origin: req.headers.origin ?? 'another site', allow })
      // A GET need not have an `Origin`, so any page could embed the content, or write with an image.
      if ((match.prefersDaemon || hidesItsPage(req)) && caller.user === undefined && req.method !== 'POST') {
        res.setHeader('Allow', 'POST')
        return exchange.fail(new Error(`${req.method} is not allowed: send a POST, as to Kubo`), 405)
      }
      exchange.parameters.check()
      if (!RAW.has(match.run)) checkEncoding(exchange.parameters)
      await match.run(exchange, {
        api,
        knownPeers: knownPeersOf(deps.cluster, caller.view),
        clock,
        logger,
        node,
        limit: { ...timeoutOf(exchange, clock, caller.revoked), by: exchange.requester },
      })
    } catch (err) {
      if (isUnexpected(err, res)) logger.warn('request failed', { path: req.url, err })
      if (res.headersSent) res.destroy()
      else exchange.fail(err)
    }
  }

  const isForDaemon = ({ prefersDaemon }: Match, { view }: Caller) =>
    prefersDaemon && endpoint !== undefined && view === undefined

  const serve = async (req: IncomingMessage, res: ServerResponse): Promise<void> => {
    const target = originForm(req.url ?? '/')
    const clean = cleanedTarget(target)
    const found = clean === undefined ? matchOf(req, target) : undefined
    // Many daemons allow every origin, which must not extend to the pages that users publish.
    const { origin } = req.headers
    const isFromGateway = origin !== undefined && isGatewayPage(origin, gatewayOf(deps.cluster))
    const admission = endpoint === undefined && !isFromGateway ? admissionOf(req, deps.cors?.()) : undefined
    // A preflight has no credentials. A refusal has the headers too, so that a web app can read its cause.
    if (admission?.isPreflight) return void res.writeHead(204, admission.headers).end()
    if (admission !== undefined) res.setHeaders(new Map(Object.entries(admission.headers)))
    if (isFromGateway) {
      const error = new ClusterError('FOREIGN_PAGE', {
        origin,
        allow: 'the page is neither sandboxed nor on the gateway',
      })
      return refuse(res, refusalOf(error))
    }
    const verdict = await authorization.check(res, { access: found?.access ?? PASS_THROUGH })
    setRequestInfo(req, { user: verdict.user, route: undefined })
    if (res.destroyed) return
    if (!verdict.ok) return refuse(res, verdict)
    if (clean !== undefined) return void res.writeHead(301, ['Location', clean, 'Content-Length', '0']).end()
    if (found !== undefined && !isForDaemon(found, verdict)) return respond(req, res, found, verdict)
    if (endpoint !== undefined) return passThrough(req, res)
    const missing = { access: PASS_THROUGH, run: failWithoutDaemon, path: target, arg: undefined }
    return respond(req, res, { ...missing, parameters: new Parameters('') }, verdict)
  }
  return {
    handle: (req, res) =>
      void serve(req, res).catch((err: unknown) => {
        if (isClusterError(err, 'STARTING') && !res.headersSent) return refuse(res, refusalOf(err))
        logger.error('request failed', { path: req.url, err })
        res.destroy()
      }),
    close: () => {
      authorization.close()
      node.close()
    },
  }
}

export interface IpfsProxyDeps extends HttpServiceDeps {
  readonly api: ServedCluster
  /** The administrators' passwords by username. With any, every request needs credentials, unless `allowAnonymous`. */
  readonly users?: (() => Users) | undefined
  /** Serves other machines and other users without credentials too. */
  readonly allowAnonymous?: boolean | undefined
  /** Without a daemon, the web pages whose origins these settings list may use the proxy. `*` does not count. */
  readonly cors?: (() => ProxyCors | undefined) | undefined
}
