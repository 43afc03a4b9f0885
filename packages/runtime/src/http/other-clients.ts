// biome-ignore lint/style/noRestrictedImports: implements @cluster/runtime/http
import http from 'node:http'
import { trustSystemAuthorities } from './authorities.ts'
import { exemptionsIn, isSocks, proxyIn, secretUrlOf } from './proxy-variables.ts'

/**
 * Configures the clients that code of others uses: `fetch`, Node's global agents, and child processes such as npm. They
 * apply their own rules to the variables, so these are rewritten to the form on which all agree. None of these clients
 * understands a CIDR range. This changes the whole process, so only a program may call it.
 */
export function configureOtherClients(): void {
  const { env } = process
  trustSystemAuthorities()
  env.NODE_USE_SYSTEM_CA ??= '1'
  const proxies = (['HTTP_PROXY', 'HTTPS_PROXY'] as const).flatMap((name) => {
    try {
      const proxy = proxyIn(env, name)
      return proxy === undefined || isSocks(proxy) ? [] : [[name, secretUrlOf(proxy)] as const]
    } catch {
      // The code may make no request at all, so an invalid value is left to its client.
      return []
    }
  })
  if (proxies.length === 0) return
  const entries = exemptionsIn(env)
  // Only in Go does a domain always include its subdomains.
  const subdomains = entries.filter((entry) => /^[\w-][^/]*[a-z][^/]*$/.test(entry)).map((entry) => `.${entry}`)
  const exemptions = new Set(['localhost', '127.0.0.1', '::1', '[::1]', ...entries, ...subdomains])
  const variables = Object.fromEntries(
    [...proxies, ['NO_PROXY', exemptions.has('*') ? '*' : [...exemptions].join(',')] as const].flatMap(
      ([name, value]) => [
        [name, value],
        [name.toLowerCase(), value],
      ],
    ),
  )
  Object.assign(env, variables)
  http.setGlobalProxyFromEnv(variables)
}
