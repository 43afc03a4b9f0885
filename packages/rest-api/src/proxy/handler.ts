import type { IncomingMessage, ServerResponse } from 'node:http'
import { ClusterError } from '@cluster/interface'
import type { Endpoint } from '../client/host.ts'
import { parseKuboBoolean } from '../http/booleans.ts'
import { isUnforeseen } from '../http/error-status.ts'
import { isFromForeignPage, isPerhapsFromRebound } from '../http/page-guard.ts'
import { type Names, namesOf } from '../http/parameter-names.ts'
import { decodePercent } from '../http/query.ts'
import { cleanedTarget } from '../http/url.ts'
import { add } from './add.ts'
import { ADD_PARAMETERS, ADD_SHORT_NAMES } from './add-words.ts'
import { pinAdd, pinRemove, pinUpdate } from './commands.ts'
import type { IpfsProxyConfig } from './config.ts'
import { type Asked, Exchange } from './exchange.ts'
import { ExtractedHeaders } from './extracted-headers.ts'
import { originForm } from './forwarding.ts'
import { createIpfsNode, noIpfsNode } from './ipfs-node.ts'
import { Parameters } from './parameters.ts'
import { createPassThrough } from './pass-through.ts'
import { pinList } from './pin-list.ts'
import type { IpfsProxyDeps } from './proxy.ts'
import { blockPut, dagPut, type PutDeps } from './put.ts'
import { repoGc, repoStat } from './repo.ts'
import { timeLimitOf } from './time-limit.ts'

interface Taken {
  readonly run: (exchange: Exchange, deps: PutDeps) => Promise<void>
  /** The argument may also be in the path: `/COMMAND/{arg}`. */
  readonly argument?: true
  /** The cluster answers only if `pin=true` is set. */
  readonly pinning?: true
  /** The long names of parameters by their short forms. */
  readonly short: ReadonlyMap<string, string>
  /** The parameters on which it depends what the command changes. `reads` if it changes nothing. */
  readonly writes: Names | 'reads'
}

const PREFIX = '/api/v0/'
const METHODS = new Set(['POST', 'GET', 'PUT'])

/** The short forms of Kubo's parameters. The first ones are the same for all commands. */
const short = (names: Readonly<Record<string, string>> = {}): ReadonlyMap<string, string> =>
  new Map(Object.entries({ enc: 'encoding', L: 'local', ...names }))

/** The commands that the cluster answers (docs/go/ipfs-proxy.md#commands). All others go to the daemon. */
export const TAKEN: ReadonlyMap<string, Taken> = new Map<string, Taken>([
  [
    'pin/add',
    {
      run: pinAdd,
      argument: true,
      short: short({ r: 'recursive', n: 'name' }),
      writes: namesOf(['recursive', 'name', 'type', 'offline']),
    },
  ],
  ['pin/rm', { run: pinRemove, argument: true, short: short({ r: 'recursive' }), writes: namesOf(['recursive']) }],
  [
    'pin/ls',
    { run: pinList, argument: true, short: short({ t: 'type', q: 'quiet', n: 'name', s: 'stream' }), writes: 'reads' },
  ],
  ['pin/update', { run: pinUpdate, short: short(), writes: namesOf(['unpin', 'offline']) }],
  ['add', { run: add, short: short(ADD_SHORT_NAMES), writes: namesOf(ADD_PARAMETERS) }],
  ['repo/stat', { run: repoStat, short: short({ s: 'size-only', H: 'human' }), writes: 'reads' }],
  ['repo/gc', { run: repoGc, short: short({ q: 'quiet' }), writes: namesOf([]) }],
  ['block/put', { run: blockPut, pinning: true, short: short({ f: 'format' }), writes: namesOf(['pin']) }],
  ['dag/put', { run: dagPut, pinning: true, short: short(), writes: namesOf(['pin']) }],
])

interface Match extends Asked {
  readonly run: Taken['run']
  readonly path: string
}

/** The command of a request. Undefined if the daemon must answer it. */
const matchOf = ({ method = '' }: IncomingMessage, target: string): Match | undefined => {
  const [encoded = '', ...search] = target.split('?')
  const decoded = decodePercent(encoded)
  if (!METHODS.has(method) || !decoded?.startsWith(PREFIX)) return undefined
  const command = decoded.slice(PREFIX.length)
  const match = ({ run, short, writes }: Taken, arg?: string): Match => ({
    run,
    path: encoded,
    arg,
    parameters: new Parameters(search.join('?'), short, writes === 'reads' ? undefined : writes),
  })
  const whole = TAKEN.get(command)
  if (whole !== undefined) {
    const found = match(whole)
    const { query, mistake } = found.parameters
    const isForDaemon = whole.pinning && !mistake && parseKuboBoolean(query.get('pin') ?? 'false') !== true
    return isForDaemon ? undefined : found
  }
  const [group = '', name = '', arg, ...rest] = command.split('/')
  const taken = TAKEN.get(`${group}/${name}`)
  return taken?.argument && arg && rest.length === 0 ? match(taken, arg) : undefined
}

/** The commands that only read. */
const READS: ReadonlySet<Taken['run']> = new Set([pinList, repoStat])

const refuse: Taken['run'] = async () => {
  throw new ClusterError('NO_IPFS_DAEMON', {})
}

const checkEncoding = (parameters: Parameters): void => {
  const encoding = parameters.text('encoding') || 'json'
  if (encoding !== 'json')
    parameters.refuse('encoding', `cannot be ${JSON.stringify(encoding)}: the cluster answers in json only`)
}

export interface ProxyHandler {
  handle(req: IncomingMessage, res: ServerResponse): void
  close(): void
}

/** `endpoint` is the address of the daemon's RPC. Undefined if there is no daemon. */
export const createProxyHandler = (
  deps: IpfsProxyDeps,
  config: IpfsProxyConfig,
  endpoint: Endpoint | undefined,
): ProxyHandler => {
  const { api, clock, logger } = deps
  const node = endpoint === undefined ? noIpfsNode : createIpfsNode(endpoint)
  const extracted = new ExtractedHeaders(node, config, deps)
  const passThrough = createPassThrough({ node, clock, logger })

  const answer = async (req: IncomingMessage, res: ServerResponse, match: Match): Promise<void> => {
    const own = ['Content-Type', 'application/json', 'Server', `ipfs-cluster/ipfsproxy/${api.version()}`]
    const ofDaemon = await extracted.for(req, match.path)
    const exchange = new Exchange(res, match, [...ofDaemon, ...own])
    try {
      // A foreign page may only use the proxy if the daemon allows it. This is also so for commands that only read,
      // since all of Kubo's commands are POST requests.
      if (isFromForeignPage(req) && !ofDaemon.includes('Access-Control-Allow-Origin')) {
        const { origin = 'another site' } = req.headers
        const allow = 'API.HTTPHeaders of the IPFS daemon allows it'
        throw new ClusterError('FOREIGN_PAGE', { origin, allow })
      }
      if (isPerhapsFromRebound(req) && !READS.has(match.run))
        throw new ClusterError('FOREIGN_PAGE', { origin: `http://${req.headers.host}`, allow: 'the request is a POST' })
      exchange.parameters.check()
      checkEncoding(exchange.parameters)
      await match.run(exchange, { api, clock, node, limit: { ...timeLimitOf(exchange, clock), by: exchange.asker } })
    } catch (err) {
      if (isUnforeseen(err, res)) logger.warn('request failed', { path: req.url, err })
      if (res.headersSent) res.destroy()
      else exchange.fail(err)
    }
  }

  const handle = (req: IncomingMessage, res: ServerResponse): void => {
    const target = originForm(req.url ?? '/')
    const clean = cleanedTarget(target)
    if (clean !== undefined) {
      res.writeHead(301, ['Location', clean, 'Content-Length', '0'])
      res.end()
      return
    }
    const others =
      endpoint === undefined ? { run: refuse, path: target, arg: undefined, parameters: new Parameters('') } : undefined
    const match = matchOf(req, target) ?? others
    const done = match === undefined ? passThrough(req, res) : answer(req, res, match)
    done.catch((err: unknown) => {
      logger.error('request failed', { path: req.url, err })
      res.destroy()
    })
  }
  return { handle, close: () => node.close() }
}
