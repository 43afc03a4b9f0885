import type { IncomingMessage } from 'node:http'
import { type FastifyPluginAsync, type FastifyPluginOptions, type FastifyServerOptions, fastify } from 'fastify'
import type { RequestHandler } from './http-service.ts'
import { parseTarget } from './url.ts'

/**
 * Fastify settings that parse paths as leniently as a cluster peer does. A CID may have any length, and a gateway URL
 * or an IPFS path may be given in place of a CID.
 */
export const lenientPaths: Pick<FastifyServerOptions, 'rewriteUrl' | 'routerOptions'> = {
  rewriteUrl: ({ url = '/' }: IncomingMessage) => {
    const target = parseTarget(url)
    if (target.kind === 'path') return target.target
    // If the URL cannot be decoded, give the router `/` instead, because fastify would reject that URL before any hook
    // runs. The API plugin validates the original URL later.
    return isDecodable(url) ? url : '/'
  },
  // Path parameters need no limit of their own, because the header size limit already bounds the URL.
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
  throw new Error('JSON schemas are not supported on the routes of a peer: validate the request in the handler')
}
/** Stub schema compilers, which keep fastify from loading the ajv library. No route has a JSON schema. */
const WITHOUT_SCHEMAS = { compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler } }

/** A completed request. */
export interface RequestRecord {
  readonly method: string
  /** The route pattern, such as `/pins/:hash`. Empty if no route matched. */
  readonly route: string
  readonly status: number
  readonly seconds: number
}

/** Wraps a plugin in a fastify application, for the HTTP server of a cluster peer. */
export const createFastifyHandler = async <Options extends FastifyPluginOptions>(
  plugin: FastifyPluginAsync<Options>,
  options: Options,
  {
    settings = lenientPaths,
    onAnswer,
    extraPlugin,
  }: {
    settings?: FastifyServerOptions
    onAnswer?: ((record: RequestRecord) => void) | undefined
    /** An additional plugin, for paths that the API plugin does not serve. The two plugins do not share hooks. */
    extraPlugin?: FastifyPluginAsync | undefined
  } = {},
): Promise<RequestHandler> => {
  const app = fastify({ ...settings, return503OnClosing: false, schemaController: WITHOUT_SCHEMAS })
  if (onAnswer !== undefined)
    app.addHook('onResponse', async ({ method, routeOptions }, reply) =>
      onAnswer({ method, route: routeOptions.url ?? '', status: reply.statusCode, seconds: reply.elapsedTime / 1000 }),
    )
  app.register<Options>(plugin, () => options)
  if (extraPlugin !== undefined) app.register(extraPlugin)
  await app.ready()
  let closed: Promise<void> | undefined
  const close = async () => {
    closed ??= Promise.resolve(app.close())
    await closed
  }
  return {
    // The casts are needed because `routing` is typed for HTTP/2 and other servers too.
    handle: (req, res) => app.routing(req as never, res as never),
    end: () => void close(),
    close,
  }
}
