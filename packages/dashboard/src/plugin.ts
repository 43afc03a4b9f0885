import type { GatewayInfo } from '@cluster/interface'
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify'
import { type PageFile, readPage } from './files.ts'
import { frameSources } from './frame-sources.ts'

export interface DashboardOptions {
  /** The directory with the built page. Defaults to the one shipped in this package. */
  readonly folder?: string
  /** The gateway of the peer. The page may show content from it in a frame, and from nowhere else. */
  readonly gateway?: (() => GatewayInfo) | undefined
}

/** The page may only load its own files and call its own server. Other sites cannot embed it. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

/** The worker that probes other peers when the serving peer is unreachable. It has no access to cluster data. */
const REACH = 'reach.js'
const REACH_POLICY = "default-src 'none'; connect-src http: https:"

function pagePolicy(gateway: GatewayInfo | undefined): string {
  const sources = gateway === undefined ? [] : frameSources(gateway)
  return sources.length === 0 ? POLICY : `${POLICY}; frame-src ${sources.join(' ')}`
}

const HEADERS = {
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
}

const YEAR_SECONDS = 31_536_000
/** Files with a content hash in their name never change. All others are revalidated on every load. */
const cachingOf = ({ isImmutable }: PageFile): string =>
  isImmutable ? `public, max-age=${YEAR_SECONDS}, immutable` : 'no-cache'

/**
 * Serves the dashboard at `/ui/`. The static files contain no secrets and need no authentication; the page asks for
 * credentials when the API requires them. All URLs are relative, so it works behind a reverse proxy with a path prefix.
 */
export const dashboard: FastifyPluginAsync<DashboardOptions> = async (app, { folder, gateway }) => {
  let files: Promise<ReadonlyMap<string, PageFile>> | undefined

  const send = async (name: string, request: FastifyRequest, reply: FastifyReply): Promise<unknown> => {
    files ??= readPage(folder)
    const file = (await files).get(name)
    reply.headers({ ...HEADERS, 'content-security-policy': name === REACH ? REACH_POLICY : pagePolicy(gateway?.()) })
    if (file === undefined) return reply.code(404).type('text/plain; charset=utf-8').send('not found\n')
    reply.headers({ 'cache-control': cachingOf(file), etag: file.etag, vary: 'Accept-Encoding' })
    if (request.headers['if-none-match'] === file.etag) return reply.code(304).send()
    const accepted = String(request.headers['accept-encoding'] ?? '').split(/[ ,;]+/)
    const encoding = (['br', 'gzip'] as const).find((each) => accepted.includes(each))
    if (encoding !== undefined) reply.header('content-encoding', encoding)
    return reply.type(file.type).send(encoding === undefined ? file.content : file[encoding])
  }

  app.get('/ui', async (_, reply) => reply.redirect('ui/', 302))
  app.get('/ui/', (request, reply) => send('index.html', request, reply))
  app.get<{ Params: { file: string } }>('/ui/:file', (request, reply) => send(request.params.file, request, reply))
}
