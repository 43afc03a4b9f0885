export type { IpfsProxyConfig } from './config.ts'
export type { IpfsProxyDeps } from './handler.ts'
export { type IpfsProxyPluginOptions, ipfsProxy } from './plugin.ts'
export { createIpfsProxy, type IpfsProxy } from './proxy.ts'
