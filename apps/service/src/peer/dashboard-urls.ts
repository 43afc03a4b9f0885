import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { MultiaddrText } from '@cluster/interface'

export interface Machine {
  /** The certificate of the API, if it uses TLS. */
  readonly certificate: X509Certificate | undefined
  readonly hostname: string
  readonly ips: readonly string[]
}

/** The most names that are taken from a certificate. */
const NAMES_MAX = 10

const isLocal = (host: string): boolean => /^(localhost|127\.[\d.]+|::1)$/.test(host)
const firstLabel = (name: string) => name.toLowerCase().split('.', 1)[0]

/** Browsers ignore the subject's common name. */
const covers = (certificate: X509Certificate, host: string): boolean =>
  (isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) : certificate.checkIP(host)) !== undefined

/** The DNS names in a certificate. If several machines share it, only the names of this one, where those can be told. */
function namesIn({ subjectAltName = '' }: X509Certificate, hostname: string): readonly string[] {
  const names = subjectAltName
    .split(', ')
    .flatMap((entry) => /^DNS:([\w.-]+)$/.exec(entry)?.[1] ?? [])
    .filter((name) => !isLocal(name))
  const own = names.filter((name) => firstLabel(name) === firstLabel(hostname))
  return (own.length > 0 ? own : names).slice(0, NAMES_MAX)
}

/** The hosts under which a browser reaches a listener, without a certificate error if that is possible. */
function hostsOf(listening: string, { certificate, hostname, ips }: Machine): readonly string[] {
  const isWildcard = ['0.0.0.0', '::'].includes(listening)
  const hosts = isWildcard ? ['localhost', ...ips] : [listening]
  if (certificate === undefined) return hosts
  const loopback = listening === '::' ? '::1' : '127.0.0.1'
  const aliases = isWildcard ? [loopback] : ['127.0.0.1', '::1'].includes(listening) ? ['localhost'] : []
  const covered = [...hosts, ...aliases].filter((host) => covers(certificate, host))
  const isEnough = covered.some((host) => isLocal(listening) || !isLocal(host))
  const valid = isEnough ? covered : [...namesIn(certificate, hostname), ...covered]
  return valid.length > 0 ? valid : hosts
}

/** Returns the dashboard URLs of an API that listens on these addresses. */
export function dashboardUrls(listening: readonly MultiaddrText[], machine: Machine): readonly string[] {
  const scheme = machine.certificate === undefined ? 'http' : 'https'
  return listening.flatMap((address) => {
    const [, kind = '', host = '', , port] = address.split('/')
    if (kind === 'unix') return []
    return hostsOf(host, machine).map((each) => `${scheme}://${each.includes(':') ? `[${each}]` : each}:${port}/ui/`)
  })
}
