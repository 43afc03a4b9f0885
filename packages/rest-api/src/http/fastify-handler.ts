import type { IncomingMessage } from 'node:http'
import { type FastifyPluginAsync, type FastifyPluginOptions, type FastifyServerOptions, fastify } from 'fastify'
import type { RequestHandler } from './http-service.ts'
import { parseTarget } from './url.ts'

/**
 * Settings for fastify with which paths are read as leniently as by a cluster peer: CIDs of any length, and addresses of
 * content in place of a CID.
 */
export const lenientPaths: Pick<FastifyServerOptions, 'rewriteUrl' | 'routerOptions'> = {
  rewriteUrl: ({ url = '/' }: IncomingMessage) => {
    const target = parseTarget(url)
    if (target.kind === 'path') return target.target
    // Fastify refuses what it cannot decode before any hook. The plugin looks at the URL as it came.
    return isDecodable(url) ? url : '/'
  },
  // The size of the headers is limited already.
  routerOptions: { maxParamLength: 1024 * 1024 },
}

const isDecodable = (url: string): boolean => {
  try {
    decodeURI(url)
    return true
  } catch {
    return false
  }
}

const noCompiler = (): never => {
  throw new Error('the routes of a peer have no JSON schemas: they check their requests themselves')
}
/** Without compilers of its own, fastify would load ajv, which no route uses. */
const WITHOUT_SCHEMAS = { compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler } }

/** A request that was answered. */
export interface RequestRecord {
  readonly method: string
  /** The pattern of the route, such as `/pins/:hash`. Empty if there is none. */
  readonly route: string
  readonly status: number
  readonly seconds: number
}

/** An application of fastify with a plugin, for the server of a cluster peer. */
export const createFastifyHandler = async <Options extends FastifyPluginOptions>(
  plugin: FastifyPluginAsync<Options>,
  options: Options,
  {
    settings = lenientPaths,
    onAnswer,
    beside,
  }: {
    settings?: FastifyServerOptions
    onAnswer?: ((answer: RequestRecord) => void) | undefined
    /** Another plugin, for paths that the first one does not have. The hooks of one do not apply to the other. */
    beside?: FastifyPluginAsync | undefined
  } = {},
): Promise<RequestHandler> => {
  const app = fastify({ ...settings, return503OnClosing: false, schemaController: WITHOUT_SCHEMAS })
  if (onAnswer !== undefined)
    app.addHook('onResponse', async ({ method, routeOptions }, reply) =>
      onAnswer({ method, route: routeOptions.url ?? '', status: reply.statusCode, seconds: reply.elapsedTime / 1000 }),
    )
  app.register<Options>(plugin, () => options)
  if (beside !== undefined) app.register(beside)
  await app.ready()
  let closed: Promise<void> | undefined
  const close = async () => {
    closed ??= Promise.resolve(app.close())
    await closed
  }
  return {
    // The type of `routing` is that for HTTP/2 and others, too.
    handle: (req, res) => app.routing(req as never, res as never),
    end: () => void close(),
    close,
  }
}
