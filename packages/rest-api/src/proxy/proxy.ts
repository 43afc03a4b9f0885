import { createFastifyHandler } from '../http/fastify-handler.ts'
import { createHttpService, type HttpService } from '../http/http-service.ts'
import type { IpfsProxyConfig } from './config.ts'
import type { IpfsProxyDeps } from './handler.ts'
import { ipfsProxy } from './plugin.ts'

export interface IpfsProxyOptions {
  /** Base directory for relative paths in the configuration. */
  readonly folder?: string
  /**
   * False if there is no daemon, as with an embedded IPFS node. Commands that would be forwarded then fail with 501.
   */
  readonly daemon?: boolean
}

/** The server of the IPFS proxy. If `start` throws (PORT_IN_USE, CONFIG_INVALID), no listener stays open. */
export type IpfsProxy = HttpService

/**
 * A proxy for the RPC API of an IPFS daemon (docs/internals/go/ipfs-proxy.md). The cluster handles the commands that change pins,
 * list pins or add content. All other commands are forwarded to the daemon.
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
      isOwnerOnly: !deps.allowAnonymous,
    },
    () => {
      const { api: cluster, ...others } = deps
      const settings = { rewriteUrl: () => '/' }
      return createFastifyHandler(ipfsProxy, { cluster, config, daemon, ...others }, { settings })
    },
  )
