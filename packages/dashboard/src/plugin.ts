import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify'
import { type PageFile, readPage } from './files.ts'

export interface DashboardOptions {
  /** The folder with the files of the page. By default the files of this package. */
  readonly folder?: string
}

/** The page loads its own files, and talks to its own server. Other sites cannot embed it. */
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

/** The worker that looks for another peer when the peer of the page is away. It has no data of the cluster. */
const REACH = 'reach.js'
const REACH_POLICY = "default-src 'none'; connect-src http: https:"

const HEADERS = {
  'content-security-policy': POLICY,
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
}

const YEAR_SECONDS = 31_536_000
/** A file whose name has the hash of its content never changes. The others are asked for each time. */
const cachingOf = ({ isFixed }: PageFile): string =>
  isFixed ? `public, max-age=${YEAR_SECONDS}, immutable` : 'no-cache'

/**
 * Serves the page at `/ui/`. Its files have no secrets, so that they need no credentials: the page asks for these when the
 * API does. All addresses are relative, for proxies that have the peer below a path.
 */
export const dashboard: FastifyPluginAsync<DashboardOptions> = async (app, { folder }) => {
  let files: Promise<ReadonlyMap<string, PageFile>> | undefined

  const send = async (name: string, request: FastifyRequest, reply: FastifyReply): Promise<unknown> => {
    files ??= readPage(folder)
    const file = (await files).get(name)
    reply.headers(HEADERS)
    if (name === REACH) reply.header('content-security-policy', REACH_POLICY)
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
