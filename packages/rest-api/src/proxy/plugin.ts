import type { FastifyPluginAsync } from 'fastify'
import { type ApiOptions, withDefaults } from '../http/plugin-options.ts'
import { disableBodyParsing } from '../http/raw-bodies.ts'
import { defaultIpfsProxyConfig, type IpfsProxyConfig } from './config.ts'
import { endpointOf } from './endpoint.ts'
import { createProxyHandler, type IpfsProxyDeps } from './handler.ts'

export interface IpfsProxyPluginOptions
  extends Pick<ApiOptions, 'cluster' | 'logger' | 'clock'>,
    Pick<IpfsProxyDeps, 'users' | 'cors' | 'allowAnonymous'> {
  /** The proxy settings, with the keys of `api.ipfsproxy` in service.json. */
  readonly config?: Partial<IpfsProxyConfig>
  /** False if there is no daemon. Commands that would be forwarded then fail with 501. */
  readonly daemon?: boolean
}

/** The IPFS proxy as a fastify plugin. It handles all requests under its prefix. */
export const ipfsProxy: FastifyPluginAsync<IpfsProxyPluginOptions> = async (app, options) => {
  const { cluster, api, clock, logger } = withDefaults(app, { ...options, config: {} })
  const config = { ...defaultIpfsProxyConfig, ...options.config }
  const endpoint = options.daemon === false ? undefined : endpointOf(config)
  const { users, cors, allowAnonymous } = options
  const handler = createProxyHandler({ cluster, api, clock, logger, users, cors, allowAnonymous }, config, endpoint)
  app.addHook('onClose', async () => handler.close())
  disableBodyParsing(app)
  app.all('/*', (request, reply) => {
    const { raw, originalUrl } = request
    raw.url = originalUrl.slice(app.prefix.length)
    handler.handle(raw, reply.hijack().raw)
  })
}
