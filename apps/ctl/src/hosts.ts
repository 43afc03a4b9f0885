import { errorText } from '@cluster/interface'
import { HttpClient } from '@cluster/runtime/http'
import { ClientError } from './client-error.ts'

const DNS = /^\/dns([46]?)\/([^/]+)(\/.*)?$/

/** Whether to use HTTP over libp2p for a host (docs/internals/go/cli.md#hosts). */
export const isLibp2p = (host: string): boolean => /^\/(dnsaddr|p2p)\/|^\/.*\/p2p\//.test(host)

/**
 * Expands each hostname to all of its IP addresses, so that they can be tried in turn. With TLS, hostnames are not
 * expanded, because the server's certificate is issued for the hostname. Throws ClientError.
 */
export async function resolveHosts(hosts: readonly string[], tls: boolean): Promise<readonly string[]> {
  const resolved: string[] = []
  for (const host of hosts) {
    const [, version = '', name = '', rest = ''] = DNS.exec(host) ?? []
    if (name === '' || tls || /\/(https|tls|p2p)(\/|$)/.test(rest)) resolved.push(host)
    else resolved.push(...(await expand(host, name, version, rest)))
  }
  return resolved
}

/** Keeps the name if only the proxy may know it, or if NO_PROXY exempts the name but none of its addresses. */
async function expand(host: string, name: string, version: string, rest: string): Promise<string[]> {
  const [, port = '9094'] = /^\/tcp\/(\d+)/.exec(rest) ?? []
  const isProxied = (address: string) => {
    const origin = URL.parse(`http://${address.includes(':') ? `[${address}]` : address}:${port}`)
    return origin !== null && new HttpClient(origin).via !== ''
  }
  try {
    const { lookup } = await import('node:dns/promises')
    const found = await lookup(name, { all: true, family: Number(version) })
    if (!isProxied(name) && found.every(({ address }) => isProxied(address))) return [host]
    return found.map(({ family, address }) => `/ip${family}/${address}${rest}`)
  } catch (err) {
    if (isProxied(name)) return [host]
    throw new ClientError('creating configs', `lookup ${name}: ${errorText(err)}`)
  }
}
