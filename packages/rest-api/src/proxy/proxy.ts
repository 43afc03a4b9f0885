import type { ClusterApi } from '@cluster/interface'
import { createFastifyHandler } from '../http/fastify-handler.ts'
import { createHttpService, type HttpService, type HttpServiceDeps, whenAsked } from '../http/http-service.ts'
import type { IpfsProxyConfig } from './config.ts'
import { endpointOf } from './endpoint.ts'

export interface IpfsProxyDeps extends HttpServiceDeps {
  readonly api: ClusterApi
}

export interface IpfsProxyOptions {
  /** The folder for relative file names in the configuration. */
  readonly folder?: string
  /** False if there is no daemon, as with an embedded IPFS node. Then commands for the daemon are answered with 501. */
  readonly daemon?: boolean
}

/** `start` throws PORT_IN_USE or CONFIG_INVALID, and then nothing listens. */
export type IpfsProxy = HttpService

/**
 * The RPC of an IPFS daemon in which pins go to the cluster (docs/go/ipfs-proxy.md). The cluster answers commands that
 * pin, list pins or add. The daemon answers all others. Most of the code is only loaded at the first request.
 */
export const createIpfsProxy = (
  deps: IpfsProxyDeps,
  config: IpfsProxyConfig,
  { folder = '.', daemon = true }: IpfsProxyOptions = {},
): IpfsProxy =>
  createHttpService(
    deps,
    {
      section: 'api.ipfsproxy',
      listenKey: 'listen_multiaddress',
      what: 'IPFS proxy',
      addresses: config.listen_multiaddress,
      times: config,
      tls: { cert: '', key: '' },
      logFile: config.log_file,
      folder,
    },
    async () => {
      // This throws at the start if the section is wrong.
      if (daemon) endpointOf(config)
      return whenAsked(async () => {
        const { ipfsProxy } = await import('./plugin.ts')
        const { api: cluster, ...others } = deps
        return createFastifyHandler(
          ipfsProxy,
          { cluster, config, daemon, ...others },
          { settings: { rewriteUrl: () => '/' } },
        )
      }, deps.logger)
    },
  )
