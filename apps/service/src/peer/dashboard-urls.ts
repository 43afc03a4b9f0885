import type { MultiaddrText } from '@cluster/interface'

/** Returns the dashboard URLs of an API that listens on these addresses. `ips` are the IP addresses of this machine. */
export function dashboardUrls(
  listening: readonly MultiaddrText[],
  { hasTls, ips }: { hasTls: boolean; ips: readonly string[] },
): readonly string[] {
  return listening.flatMap((address) => {
    const [, kind = '', host = '', , port] = address.split('/')
    if (kind === 'unix') return []
    const hosts = ['0.0.0.0', '::'].includes(host) ? ['localhost', ...ips] : [host]
    return hosts.map((each) => `http${hasTls ? 's' : ''}://${each.includes(':') ? `[${each}]` : each}:${port}/ui/`)
  })
}
