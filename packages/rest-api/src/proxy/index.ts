export { defaultIpfsProxyConfig, type IpfsProxyConfig } from './config.ts'
export { type IpfsProxyPluginOptions, ipfsProxy } from './plugin.ts'
export type {
  /** @deprecated Use `IpfsProxyDeps`. */
  IpfsProxyDeps as IpfsProxyParts,
} from './proxy.ts'
export { createIpfsProxy, type IpfsProxy, type IpfsProxyDeps } from './proxy.ts'
