import type { GatewayInfo } from '@cluster/interface'

/** The origins of a gateway, as sources of a content security policy. Its grammar has no IPv6 addresses. */
export function frameSources({ url, hasSubdomains }: GatewayInfo): readonly string[] {
  const { protocol = '', host = '' } = URL.parse(url ?? '') ?? {}
  if (!/^https?:$/.test(protocol) || !/^[a-z0-9.-]+(:\d+)?$/.test(host)) return []
  return [`${protocol}//${host}`, ...(hasSubdomains ? [`${protocol}//*.ipfs.${host}`] : [])]
}
