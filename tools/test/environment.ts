/* Keeps the caller's variables from configuring the programs under test: docs/internals/testing.md#the-environment. */

/** The settings of the tests themselves, such as GO_CLUSTER_SERVICE, have none of these prefixes. */
const OF_PROGRAMS = /^(CLUSTER|IPFS|LIBP2P|GOLOG|OTEL|AWS|RESTIC|RCLONE)_|^(NOTIFY_SOCKET|KUBERNETES_SERVICE_HOST)$/
const OF_PROXIES = /^(https?|all|no)_proxy$/i

/** Some tests install packages, and may need the caller's proxy for that. Only npm and pnpm read these names. */
function keepProxyForRegistries(env: NodeJS.ProcessEnv): void {
  const [http, https] = [env.HTTP_PROXY || env.http_proxy, env.HTTPS_PROXY || env.https_proxy]
  if (!http && !https) return
  const noproxy = [env.NO_PROXY || env.no_proxy, 'localhost,127.0.0.1'].filter(Boolean).join()
  for (const [key, value] of Object.entries({ proxy: http, https_proxy: https, noproxy }))
    for (const manager of ['npm', 'pnpm']) if (value) env[`${manager}_config_${key}`] ??= value
}

/** Vitest's global setup. It runs before the workers start, so they and their child processes inherit the result. */
export function setup(): void {
  keepProxyForRegistries(process.env)
  for (const name of Object.keys(process.env))
    if (OF_PROGRAMS.test(name) || OF_PROXIES.test(name)) delete process.env[name]
}
