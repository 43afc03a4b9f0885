import { errorText } from '@cluster/interface'
import { ClientError } from './client-error.ts'

const DNS = /^\/dns([46]?)\/([^/]+)(\/.*)?$/

/** Whether to use HTTP over libp2p for a host (docs/go/cli.md#hosts). */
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
    else
      for (const { family, address } of await addressesOf(name, version))
        resolved.push(`/ip${family}/${address}${rest}`)
  }
  return resolved
}

async function addressesOf(name: string, version: string) {
  try {
    const { lookup } = await import('node:dns/promises')
    return await lookup(name, { all: true, family: Number(version) })
  } catch (err) {
    throw new ClientError('creating configs', `lookup ${name}: ${errorText(err)}`)
  }
}
