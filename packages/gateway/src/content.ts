// Decides what answers a path below a CID: the entity itself, an index.html, a listing or a rule of `_redirects`.
import { fileContent } from '@cluster/exporter'
import {
  applyRules,
  destinationOf,
  encodePath,
  isRedirect,
  joinPath,
  locationOf,
  parseRedirects,
  REDIRECTS_BYTES_MAX,
  type Redirects,
  tooLarge,
} from '@cluster/exporter/site'
import { ClusterError } from '@cluster/interface'
import { LRUCache } from 'lru-cache'
import { type Answer, IMMUTABLE, redirect, refusal } from './answer.ts'
import type { DagReader, Entity } from './dag-reader.ts'
import { ipfsPathHeader } from './ipfs-uri.ts'
import { listingPage } from './pages.ts'
import { type Context, codecAnswer, dagAnswer, fileAnswer, notAcceptable } from './representations.ts'
import { isDagFormat } from './request.ts'

/** Parsed `_redirects` files by CID. The size is that of the files; their rules take about 30 times as much. */
export const createRedirectsCache = () =>
  new LRUCache<string, Redirects>({ maxSize: 4 * REDIRECTS_BYTES_MAX.site, max: 1000 })
export type RedirectsCache = ReturnType<typeof createRedirectsCache>

export const notFound = ({ target }: Context, names: readonly string[]) =>
  new ClusterError('PATH_NOT_FOUND', { path: target.rootPath + joinPath(names) })

export async function findFile(dag: DagReader, names: readonly string[]) {
  const entity = await dag.find(names)
  const file = entity && (await dag.nodeUnlessDirectory(entity))
  return entity && file?.type === 'file' ? { entity, file } : undefined
}

async function directoryAnswer(context: Context, directory: Entity): Promise<Answer> {
  const index = await findFile(context.dag, [...directory.names, 'index.html'])
  if (index === undefined) return listingPage(context.dag.get, context.target, directory)
  return fileAnswer(context, index.entity, index.file, directory.cid)
}

export async function entityAnswer(context: Context, entity: Entity, isRewrite: boolean): Promise<Answer> {
  const { request, target, dag } = context
  const { formats } = request
  if (entity.isInside)
    return refusal(501, `the path ends inside the block ${entity.cid}, but only whole blocks are served`)
  if (isDagFormat(formats[0])) return dagAnswer(context, entity, formats[0])
  const node = await dag.nodeUnlessDirectory(entity)
  if (node?.type === 'other') return codecAnswer(context, entity)
  // A UnixFS file may well contain JSON or CBOR, so only the DAG codecs rule it out.
  if (!request.acceptsAny && formats.every((format) => format.startsWith('dag-'))) return notAcceptable(entity, request)
  if (node !== undefined) return fileAnswer(context, entity, node)
  // Relative links need the slash.
  if (!request.hasFinalSlash && !isRewrite)
    return redirect(301, `${target.base}${encodePath(entity.names)}/${request.search}`)
  return directoryAnswer(context, entity)
}

/** No cache may go on serving content whose publication or pin has ended. */
function cacheControlOf({ target, dag: { lifetimeMs } }: Context, wanted = IMMUTABLE): string {
  // A publication can end at any time.
  if (target.isRootOnly) return 'no-cache'
  if (lifetimeMs === undefined) return wanted
  const seconds = Number(/max-age=(\d+)/.exec(wanted)?.[1] ?? 0)
  return `public, max-age=${Math.min(seconds, Math.max(0, Math.floor(lifetimeMs / 1000)))}, must-revalidate`
}

/** Adds the headers that say which content this is, and how long it may be cached. */
export function described(context: Context, entity: Entity, answer: Answer): Answer {
  const { request, target } = context
  if (typeof answer.body === 'string') return answer
  const { query, search, formats } = request
  const slash = request.hasFinalSlash ? '/' : ''
  const path = encodePath(target.names) + slash
  const headers: Record<string, string> = {
    ...ipfsPathHeader(target.rootPath + joinPath(target.names) + slash),
    ...answer.headers,
    'Cache-Control': cacheControlOf(context, answer.headers['Cache-Control']),
  }
  // With the CID of a directory, a visitor could list it through another host.
  if (target.site?.hasListings !== false)
    headers['X-Ipfs-Roots'] = entity.steps.map(({ cid }) => cid.toString()).join(',')
  // Lets a cache that ignores `Vary` keep the formats apart.
  if (isDagFormat(formats[0]) && !query.has('format'))
    headers['Content-Location'] = `${target.base}${path}${search.length > 1 ? `${search}&` : '?'}format=${formats[0]}`
  return { ...answer, headers }
}

export async function redirectsOf(dag: DagReader, cache: RedirectsCache, bytesMax: number): Promise<Redirects> {
  const { file } = (await findFile(dag, ['_redirects'])) ?? {}
  if (file === undefined) return { rules: [] }
  if (file.size > bytesMax) return tooLarge(bytesMax)
  const key = file.cid.toString()
  const known = cache.get(key)
  if (known !== undefined) return known
  const parsed = parseRedirects(Buffer.concat(await Array.fromAsync(fileContent(dag.get, file))))
  cache.set(key, parsed, { size: file.size + 1 })
  return parsed
}

/** Rules apply once: not to the destination of a rule. */
async function missingAnswer(context: Context, cache: RedirectsCache): Promise<Answer> {
  const { request, target, dag } = context
  // The rules need an origin of their own, and a client that verifies blocks must get the path that it asked for.
  if (target.origin === 'path' || isDagFormat(request.formats[0])) throw notFound(context, target.names)
  const { rules = [], problem } = await redirectsOf(dag, cache, REDIRECTS_BYTES_MAX.cid)
  if (problem !== undefined) return refusal(500, `could not parse _redirects: ${problem}`)
  const rule = applyRules(rules, target.names)
  if (rule === undefined) throw notFound(context, target.names)
  if (rule.unsupported !== undefined) return refusal(rule.status, rule.unsupported)
  if (isRedirect(rule.status)) return redirect(rule.status, locationOf(rule, request.search))
  const names = destinationOf(rule)
  const entity = await dag.find(names)
  if (entity === undefined) throw notFound(context, names)
  const answer = described(context, entity, await entityAnswer(context, entity, true))
  return answer.status === 200 ? { ...answer, status: rule.status } : answer
}

export async function contentAnswer(context: Context, cache: RedirectsCache): Promise<Answer> {
  const { target, dag } = context
  const entity = await dag.find(target.names)
  return entity ? described(context, entity, await entityAnswer(context, entity, false)) : missingAnswer(context, cache)
}
