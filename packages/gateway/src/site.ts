// Decides what answers a path on the host of a site: docs/reference/gateway.md#paths-of-a-site
import { isClusterError } from '@cluster/interface'
import { type Answer, redirect, refusal, varyingBy, withHeaders } from './answer.ts'
import { described, entityAnswer, findFile, notFound, type RedirectsCache, redirectsOf } from './content.ts'
import type { DagReader, Entity } from './dag-reader.ts'
import { applyRules, destinationOf, isHiding, isRedirect, locationOf, type Rule } from './redirects/match.ts'
import { REDIRECTS_BYTES_MAX, type Redirects } from './redirects/parse.ts'
import { fileAnswer, type Context as RequestContext } from './representations.ts'
import { isDagFormat } from './request.ts'
import { encodePath, unicodeFormsOf } from './url-path.ts'

type Context = RequestContext & { readonly redirects: Redirects }
type Names = readonly string[]

const INDEX = 'index.html'
const NOT_FOUND = ['404.html']
const SETTINGS = ['_redirects', '_headers']
/** What an open page needs to keep running. Images, data and source maps may have been removed for what they show. */
const ASSET = /\.([cm]?js|css|wasm|woff2?|[ot]tf)$/i
const NO_QUERY: ReadonlyMap<string, string> = new Map()

const isAsset = (names: Names): boolean => ASSET.test(names.at(-1) ?? '')
const isSettings = (names: Names): boolean => names.length === 1 && SETTINGS.includes(names[0] ?? '')
const isHtml = ({ body }: Answer): boolean => typeof body !== 'string' && body.type.startsWith('text/html')

async function hasListings({ request, target, dag, redirects: { rules = [] } }: Context): Promise<boolean> {
  // A listing or an archive would give away the files that a rule hides.
  if (rules.some(isHiding)) return false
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
  if (!isAsset(names) || request.headers['service-worker'] === 'script') return undefined
  const found = await context.dag.findInVersions(target.site?.earlierVersions() ?? [], names)
  return found && fileAnswer({ ...withoutQuery(context), dag: found.dag }, found.entity, found.file)
}

/** Serves another path in place of the missing one. Rules apply once: not to the destination of a rule. */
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

/** Whether a rule says what has become of an asset, unlike a catch-all for pages. */
const isForAssets = (rule: Rule): boolean =>
  rule.status === 410 || rule.status === 451 || ASSET.test(rule.to.replace(/[?#].*/, ''))

async function ruleAnswer(context: Context, rule: Rule): Promise<Answer | undefined> {
  const { status } = rule
  if (rule.unsupported !== undefined) return refusal(status, rule.unsupported)
  if (isRedirect(status)) return redirect(status, locationOf(rule, context.request.search))
  const answer = await fallback(context, destinationOf(rule), status)
  if (answer !== undefined || status === 200) return answer
  return (
    (await fallback(context, NOT_FOUND, status)) ?? refusal(status, notFound(context, context.target.names).message)
  )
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

/** Returns the other paths that may lead to the same page. */
function aliasesOf(names: Names): Names[] {
  const last = names.at(-1)
  if (last === undefined) return [[INDEX]]
  const page = last.replace(/\.html$/, '')
  const aliases = [names.with(-1, page === last ? `${last}.html` : page)]
  return page === 'index' ? [...aliases, names.slice(0, -1)] : page === last ? [...aliases, [...names, INDEX]] : aliases
}

/** Returns the rule for a request, and the headers that have chosen it. */
function ruleFor({ request, target, redirects: { rules = [] } }: Context): { rule: Rule | undefined; vary: string[] } {
  const vary = new Set<string>()
  const apply = (some: readonly Rule[], names: Names) =>
    applyRules(some, names, request, ({ name }) => {
      vary.add('Cookie')
      if (name === 'language') vary.add('Accept-Language')
    })
  const own = apply(rules, target.names)
  // A rule that hides a page does so under each of its URLs.
  const hiding = rules.filter((rule) => isHiding(rule) && !rule.splat && rule.line < (own?.line ?? Infinity))
  const other = aliasesOf(target.names).flatMap((names) => apply(hiding, names) ?? [])[0]
  return { rule: other ?? own, vary: [...vary] }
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
  const context = { ...given, redirects: await siteRedirects(dag, cache) }
  const { rule, vary } = ruleFor(context)
  const unforced = async () =>
    (isDagFormat(request.formats[0]) ? await archiveAnswer(context) : undefined) ??
    (await pathAnswer(context, target.names, request.hasFinalSlash)) ??
    missingAnswer(context, rule)
  const answer =
    (await (rule?.isForced ? ruleAnswer(context, rule) : unforced())) ?? (await fallback(context, NOT_FOUND, 404))
  if (answer === undefined) throw notFound(context, target.names)
  // The next version of a site may change any response, even a permanent redirect.
  const cacheControl = answer.status === 200 ? 'public, no-cache' : 'no-store'
  return varyingBy(withHeaders(answer, { 'Cache-Control': cacheControl }), vary)
}
