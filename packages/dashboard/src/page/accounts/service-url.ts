import type { ConfigValue } from '@cluster/interface'

const ADDRESS = /^\/(ip4|ip6|dns[46]?)\/([^/]+)\/tcp\/(\d+)$/

/** The URL of a peer's Pinning Service API, given its settings and the host name by which the browser reaches it. */
export function serviceUrlOf(settings: readonly Pick<ConfigValue, 'key' | 'value'>[], hostname: string) {
  const setting = (name: string): unknown =>
    JSON.parse(settings.find(({ key }) => key === `api.pinsvcapi.${name}`)?.value ?? 'null')
  const [, kind, host, port] =
    [setting('http_listen_multiaddress')]
      .flat()
      .map((address) => ADDRESS.exec(String(address)))
      .find(Boolean) ?? []
  if (host === undefined) return undefined
  const name = host === '0.0.0.0' || host === '::' ? hostname : kind === 'ip6' ? `[${host}]` : host
  return `${setting('ssl_cert_file') ? 'https' : 'http'}://${name}:${port}`
}
