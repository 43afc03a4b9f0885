// Decides what answers a path on the host of a site: docs/reference/gateway.md#paths-of-a-site
import { type Answer, redirect, refusal, withHeaders } from './answer.ts'
import { described, entityAnswer, findFile, notFound, type RedirectsCache, redirectsOf } from './content.ts'
import type { Entity } from './dag-reader.ts'
import { applyRules, destinationOf, isRedirect, type Match, withQuery } from './redirects.ts'
import { type Context, fileAnswer } from './representations.ts'
import { isDagFormat } from './request.ts'
import { encodePath } from './url-path.ts'

type Names = readonly string[]

const INDEX = 'index.html'
const SETTINGS = ['_redirects', '_headers']
/** What an open page needs to keep running. Images, data and source maps may have been removed for what they show. */
const ASSET = /\.([cm]?js|css|wasm|woff2?|[ot]tf)$/i
const NO_QUERY: ReadonlyMap<string, string> = new Map()

const isAsset = (names: Names): boolean => ASSET.test(names.at(-1) ?? '')
const isSettings = (names: Names): boolean => names.length === 1 && SETTINGS.includes(names[0] ?? '')
const isHtml = ({ body }: Answer): boolean => typeof body !== 'string' && body.type.startsWith('text/html')

/** A site without an index page is a collection of files, which has no other way in. */
const hasListings = async ({ target, dag }: Context): Promise<boolean> =>
  target.site?.hasListings !== false || !(await dag.has([INDEX]))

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

/** Tries the path, `PATH.html` and `PATH/index.html`. `hasFinalSlash` is undefined for the destination of a rule. */
async function pathAnswer(context: Context, names: Names, hasFinalSlash?: boolean): Promise<Answer | undefined> {
  const { request, dag } = context
  if (isSettings(names)) return undefined
  const entity = await dag.find(names)
  if (entity !== undefined && (entity.isInside || dag.nodeUnlessDirectory(entity))) return answerOf(context, entity)
  // The relative links of a page work with only one of the two spellings of its URL.
  const served = (found: Entity | undefined, needsSlash: boolean) =>
    found !== undefined && hasFinalSlash === !needsSlash
      ? redirect(301, `${encodePath(names)}${needsSlash ? '/' : ''}${request.search}`)
      : found && answerOf(context, found)
  const page = async () =>
    names.length > 0 ? served((await findFile(dag, names.with(-1, `${names.at(-1)}.html`)))?.entity, false) : undefined
  const directory = async () => {
    if (entity === undefined) return undefined
    const index = await findFile(dag, [...names, INDEX])
    return served(index?.entity ?? ((await hasListings(context)) ? entity : undefined), true)
  }
  return hasFinalSlash ? ((await directory()) ?? page()) : ((await page()) ?? directory())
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
  const answer = (await pathAnswer(context, names)) ?? (await earlierAsset(context, names))
  if (answer?.status !== 200) return answer
  // Only a visitor who navigates to a route such as /tags/node.js wants a page.
  if (isHtml(answer) && isAsset(target.names) && !request.formats.includes('html'))
    return refusal(status === 200 ? 404 : status, notFound(context, target.names).message)
  return { ...answer, status, isFallback: true }
}

/** Whether a rule says what has become of an asset, unlike a catch-all for pages. */
const isForAssets = (rule: Match): boolean =>
  rule.status === 410 || rule.status === 451 || ASSET.test(rule.to.replace(/[?#].*/, ''))

async function ruleAnswer(context: Context, rule: Match): Promise<Answer | undefined> {
  if (rule.unsupported !== undefined) return refusal(rule.status, rule.unsupported)
  if (isRedirect(rule.status)) return redirect(rule.status, withQuery(rule.to, context.request.search))
  return fallback(context, destinationOf(rule), rule.status)
}

async function missingAnswer(context: Context, cache: RedirectsCache): Promise<Answer | undefined> {
  const { names } = context.target
  const { rules, problem } = await redirectsOf(context.dag, cache)
  if (rules === undefined) return refusal(500, `could not parse _redirects: ${problem}`)
  const rule = applyRules(rules, names)
  const asset = rule !== undefined && isForAssets(rule) ? undefined : await earlierAsset(context, names)
  const status = rule !== undefined && rule.status >= 400 ? rule.status : 404
  return asset ?? (rule && (await ruleAnswer(context, rule))) ?? fallback(context, ['404.html'], status)
}

async function archiveAnswer(context: Context): Promise<Answer | undefined> {
  const { request, target, dag } = context
  if (!(await hasListings(context))) return undefined
  const entity = await dag.find(target.names)
  // A client that verifies blocks must get the path that it asked for. `?format` may be meant for a page.
  if (entity === undefined && !request.query.has('format')) throw notFound(context, target.names)
  return entity && described(context, entity, await entityAnswer(context, entity, false))
}

export async function siteAnswer(context: Context, cache: RedirectsCache): Promise<Answer> {
  const { request, target } = context
  const answer =
    (isDagFormat(request.formats[0]) ? await archiveAnswer(context) : undefined) ??
    (await pathAnswer(context, target.names, request.hasFinalSlash)) ??
    (await missingAnswer(context, cache))
  if (answer === undefined) throw notFound(context, target.names)
  // The next version of a site may change any response, even a permanent redirect.
  return withHeaders(answer, { 'Cache-Control': answer.status === 200 ? 'public, no-cache' : 'no-store' })
}
