// Decides what answers a path on the host of a site: docs/reference/gateway.md#paths-of-a-site

import {
  applyRules,
  destinationOf,
  encodePath,
  isHiding,
  isRedirect,
  locationOf,
  REDIRECTS_BYTES_MAX,
  type Redirects,
  type Rule,
  unicodeFormsOf,
} from '@cluster/exporter/site'
import { isClusterError } from '@cluster/interface'
import { type Answer, redirect, refusal, varyingBy, withHeaders } from './answer.ts'
import { described, entityAnswer, findFile, notFound, type RedirectsCache, redirectsOf } from './content.ts'
import type { DagReader, Entity } from './dag-reader.ts'
import { hasContentHash } from './hashed-names.ts'
import { SiteRules } from './redirects/site-rules.ts'
import { fileAnswer, type Context as RequestContext } from './representations.ts'
import { isDagFormat } from './request.ts'

type Context = RequestContext & {
  readonly redirects: Redirects
  readonly rules: SiteRules
  readonly cache: RedirectsCache
}
type Names = readonly string[]

const INDEX = 'index.html'
const NOT_FOUND = '404.html'
const SETTINGS = ['_redirects', '_headers']
/** What an open page needs to keep running. Images, data and source maps may have been removed for what they show. */
const ASSET = /\.([cm]?js|css|wasm|woff2?|[ot]tf)$/i
/** Forced rewrites may lead in a circle. */
const HOPS_MAX = 4
const NO_QUERY: ReadonlyMap<string, string> = new Map()

const isAsset = (names: Names): boolean => ASSET.test(names.at(-1) ?? '')
const isSettings = (names: Names): boolean => names.length === 1 && SETTINGS.includes(names[0] ?? '')
const isHtml = ({ body }: Answer): boolean => typeof body !== 'string' && body.type.startsWith('text/html')

async function hasListings(context: Context): Promise<boolean> {
  const { dag, redirects } = context
  // A listing or an archive would give away the files that a rule hides.
  if (redirects.rules?.some(isHiding) || !(await wantsListings(context))) return false
  for (const names of context.rules.coveredPaths()) if (await dag.has(await storedNames(dag, names))) return false
  return true
}

async function wantsListings({ request, target, dag, redirects: { rules = [] } }: Context): Promise<boolean> {
  if (target.site?.hasListings !== false) return true
  // A site without a home page is a collection of files, which has no other way in.
  return (
    !(await dag.has([INDEX])) && applyRules(rules, [], { ...request, search: '', hasFinalSlash: true }) === undefined
  )
}

/** Returns the path with each name in the Unicode form in which the site has it. */
async function storedNames(dag: DagReader, names: Names): Promise<Names> {
  let stored = names
  for (const [index, name] of names.entries()) {
    const forms = unicodeFormsOf(name)
    if (forms.length === 1) continue
    let found: string | undefined
    for (const form of forms)
      if (found === undefined && (await dag.has([...stored.slice(0, index), form]))) found = form
    if (found === undefined) break
    stored = stored.with(index, found)
  }
  return stored
}

const withoutQuery = (context: Context): Context => ({
  ...context,
  request: { ...context.request, query: NO_QUERY, formats: [], acceptsAny: true },
})

async function answerOf(context: Context, entity: Entity): Promise<Answer> {
  const { query, formats } = context.request
  const hasOptions = query.size > 0 || formats.some((format) => format !== 'html')
  const plain = hasOptions ? withoutQuery(context) : context
  const answer = described(plain, entity, await entityAnswer(plain, entity, true))
  // The files of a collection take options such as `?download=true`. A page never does.
  if (!hasOptions || isHtml(answer) || isDagFormat(formats[0]) || !(await hasListings(context))) return answer
  return described(context, entity, await entityAnswer(context, entity, true))
}

/** The relative links of a page work with only one of the two spellings of its URL. */
const spelledAnswer = (context: Context, entity: Entity, needsSlash: boolean, hasFinalSlash: boolean | undefined) =>
  hasFinalSlash === !needsSlash
    ? redirect(301, `${encodePath(context.target.names)}${needsSlash ? '/' : ''}${context.request.search}`)
    : answerOf(context, entity)

/** Tries the path, `PATH.html` and `PATH/index.html`. `hasFinalSlash` is undefined for the destination of a rule. */
async function pathAnswer(context: Context, names: Names, hasFinalSlash?: boolean): Promise<Answer | undefined> {
  const { dag } = context
  if (isSettings(names)) return undefined
  const entity = await dag.find(await storedNames(dag, names))
  if (entity !== undefined && (entity.isInside || (await dag.nodeUnlessDirectory(entity))))
    return answerOf(context, entity)
  const served = async (path: Names, needsSlash: boolean) => {
    const found = await findFile(dag, await storedNames(dag, path))
    return found && spelledAnswer(context, found.entity, needsSlash, hasFinalSlash)
  }
  const page = async () => (names.length > 0 ? served(names.with(-1, `${names.at(-1)}.html`), false) : undefined)
  const index = async () => entity && served([...names, INDEX], true)
  return hasFinalSlash ? ((await index()) ?? page()) : ((await page()) ?? index())
}

async function listingAnswer(context: Context, names: Names, hasFinalSlash?: boolean): Promise<Answer | undefined> {
  const { dag } = context
  if (isSettings(names) || !(await hasListings(context))) return undefined
  const entity = await dag.find(await storedNames(dag, names))
  return entity && spelledAnswer(context, entity, true, hasFinalSlash)
}

async function earlierAsset(context: Context, names: Names): Promise<Answer | undefined> {
  const { request, target } = context
  // A service worker that was removed must not be installed again.
  if (!isAsset(names) || !hasContentHash(names) || request.headers['service-worker'] === 'script') return undefined
  const found = await context.dag.findInVersions(target.site?.earlierVersions() ?? [], names)
  if (found === undefined) return undefined
  // What that version has hidden was never public.
  const { rules = [] } = await siteRedirects(await context.dag.version(found.root), context.cache)
  if (new SiteRules(rules, request).ruleFor(names)?.isForced) return undefined
  return fileAnswer({ ...withoutQuery(context), dag: found.dag }, found.entity, found.file)
}

/** Serves another path in place of the missing one. */
async function fallback(context: Context, names: Names, status: number): Promise<Answer | undefined> {
  const { request, target } = context
  const answer =
    (await pathAnswer(context, names)) ?? (await listingAnswer(context, names)) ?? (await earlierAsset(context, names))
  if (answer?.status !== 200) return answer
  // Only a visitor who navigates to a route such as /tags/node.js wants a page.
  if (isHtml(answer) && isAsset(target.names) && !request.formats.includes('html'))
    return refusal(status === 200 ? 404 : status, notFound(context, target.names).message)
  return { ...answer, status, isFallback: true }
}

/** Serves the 404.html of the deepest directory on the requested path that has one. */
async function errorPage(context: Context, status: number): Promise<Answer | undefined> {
  const { dag, target, rules } = context
  const names = await storedNames(dag, target.names)
  let nearest = [NOT_FOUND]
  // From the top, so that a long path costs no more lookups than the site has levels.
  for (let depth = 1; depth <= names.length && (await dag.has(names.slice(0, depth))); depth++) {
    const page = [...names.slice(0, depth), NOT_FOUND]
    // A forced rule may hide the page with the rest of its directory.
    if ((await dag.has(page)) && !rules.ruleFor(page)?.isForced) nearest = page
  }
  return fallback(context, nearest, status)
}

/** Whether a rule says what has become of an asset, unlike a catch-all for pages. */
const isForAssets = (rule: Rule): boolean =>
  rule.status === 410 || rule.status === 451 || ASSET.test(rule.to.replace(/[?#].*/, ''))

async function ruleAnswer(context: Context, rule: Rule, hops = 0): Promise<Answer | undefined> {
  const { status } = rule
  if (rule.unsupported !== undefined) return refusal(status, rule.unsupported)
  if (isRedirect(status)) return redirect(status, locationOf(rule, context.request.search))
  const destination = destinationOf(rule)
  const behind = context.rules.ruleBehind(rule, destination, context.target.names)
  if (behind !== undefined) return hops < HOPS_MAX ? ruleAnswer(context, behind, hops + 1) : undefined
  const answer = await fallback(context, destination, status)
  if (answer !== undefined || status === 200) return answer
  return (await errorPage(context, status)) ?? refusal(status, notFound(context, context.target.names).message)
}

async function missingAnswer(context: Context, rule: Rule | undefined): Promise<Answer | undefined> {
  const { request, target, redirects } = context
  const listing = rule === undefined ? await listingAnswer(context, target.names, request.hasFinalSlash) : undefined
  if (listing !== undefined) return listing
  if (redirects.rules === undefined) return refusal(500, `could not parse _redirects: ${redirects.problem}`)
  const asset = rule !== undefined && isForAssets(rule) ? undefined : await earlierAsset(context, target.names)
  return asset ?? (rule && (await ruleAnswer(context, rule)))
}

async function archiveAnswer(context: Context): Promise<Answer | undefined> {
  const { request, target, dag } = context
  if (!(await hasListings(context))) return undefined
  const entity = await dag.find(target.names)
  // A client that verifies blocks must get the path that it asked for. `?format` may be meant for a page.
  if (entity === undefined && !request.query.has('format')) throw notFound(context, target.names)
  return entity && described(context, entity, await entityAnswer(context, entity, false))
}

async function siteRedirects(dag: DagReader, cache: RedirectsCache): Promise<Redirects> {
  try {
    return await redirectsOf(dag, cache, REDIRECTS_BYTES_MAX.site)
  } catch (err) {
    // A takedown of `_redirects` is not one of the whole site.
    if (isClusterError(err, 'CONTENT_BLOCKED')) return { rules: [] }
    throw err
  }
}

export async function siteAnswer(given: RequestContext, cache: RedirectsCache): Promise<Answer> {
  const { request, target, dag } = given
  const redirects = await siteRedirects(dag, cache)
  const rules = new SiteRules(redirects.rules ?? [], request)
  const context = { ...given, redirects, rules, cache }
  const rule = rules.ruleFor(target.names)
  const unforced = async () =>
    (isDagFormat(request.formats[0]) ? await archiveAnswer(context) : undefined) ??
    (await pathAnswer(context, target.names, request.hasFinalSlash)) ??
    missingAnswer(context, rule)
  const answer = (await (rule?.isForced ? ruleAnswer(context, rule) : unforced())) ?? (await errorPage(context, 404))
  if (answer === undefined) throw notFound(context, target.names)
  // The next version of a site may change any response, even a permanent redirect.
  const cacheControl = answer.status === 200 ? 'public, no-cache' : 'no-store'
  return varyingBy(withHeaders(answer, { 'Cache-Control': cacheControl }), [...rules.vary])
}
