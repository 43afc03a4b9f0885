import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import type { GatewayInfo } from '@cluster/interface'
import { domainList, httpApiSection, httpTimes, listenAddresses } from '@cluster/rest-api/config'
import * as z from 'zod'

const times = httpTimes('2m0s')

const isOrigin = (text: string): boolean => {
  const url = URL.parse(text)
  return url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`
}

/** The `gateway` section of service.json. Durations are Go duration strings in the file, and milliseconds once parsed. */
export const gatewaySection = z.strictObject({
  http_listen_multiaddress: listenAddresses
    .prefault('/ip4/127.0.0.1/tcp/8090')
    .describe(
      'One or more listen addresses of the gateway: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. ' +
        'With an empty list, the peer serves nothing, and only advertises `public_url`.',
    ),
  serve: z
    .enum(['published', 'all'])
    .default('published')
    .describe(
      '`published` serves only sites, and the CIDs for which `publish` has printed a URL. ' +
        '`all` serves every pin to anyone who knows its CID.',
    ),
  public_url: z
    .string()
    .refine((text) => text === '' || isOrigin(text), {
      error: 'must be an http or https URL without a path, such as https://example.net',
    })
    .prefault('')
    .describe(
      'The URL at which browsers reach the gateway, for the links that the dashboard and `publish` show. ' +
        'If empty, links use `localhost` and the listen port.',
    ),
  domains: domainList
    .prefault(['localhost'])
    .describe(
      'Domains whose subdomains the gateway serves: `CID.ipfs.DOMAIN`, and `SITE.DOMAIN` for published sites. ' +
        'Each needs wildcard DNS records. The host of `public_url` is not added implicitly.',
    ),
  ssl_cert_file: z
    .string()
    .prefault('')
    .describe(
      'PEM file with the TLS certificate, relative to the configuration folder. If set, the gateway serves only HTTPS. ' +
        'Requires `ssl_key_file`.',
    ),
  ssl_key_file: httpApiSection.shape.ssl_key_file,
  ...times,
  // Browsers send the cookies of every page on the host, and long referrers.
  max_header_bytes: times.max_header_bytes
    .unwrap()
    .prefault(32_768)
    .describe(times.max_header_bytes.description ?? ''),
  http_log_file: httpApiSection.shape.http_log_file,
  max_concurrent_requests: z
    .int()
    .min(1)
    .prefault(256)
    .describe(
      'Limits the memory of the downloads in progress to 1.5 MiB times this number. With blocks of 256 KiB, that admits this many archives ' +
        'or twice as many files. Further downloads get status 429, but responses of up to 256 KiB are still sent.',
    ),
})
export type GatewayConfig = z.output<typeof gatewaySection>

/** The hosts that `localhost` reaches. */
const LOCAL_HOSTS = ['127.0.0.1', '0.0.0.0', '::1', '::']

function listenerUrlOf(config: GatewayConfig, addresses: readonly string[]): string {
  const bound = addresses.flatMap((address) => {
    const [, host, port] = /^\/(?:ip[46]|dns[46]?)\/([^/]+)\/tcp\/(\d+)$/.exec(address) ?? []
    return host === undefined ? [] : [{ host: LOCAL_HOSTS.includes(host) ? 'localhost' : host, port }]
  })
  const { host, port } = bound.find(({ host }) => host === 'localhost') ?? bound[0] ?? {}
  if (host === undefined) return ''
  return `${config.ssl_cert_file === '' ? 'http' : 'https'}://${isIP(host) === 6 ? `[${host}]` : host}:${port}`
}

/** How browsers reach a gateway that listens on `addresses`. Without `public_url`, a Unix socket has no URL. */
export function gatewayInfoOf(config: GatewayConfig, addresses: readonly string[]): GatewayInfo {
  const url = URL.parse(config.public_url || listenerUrlOf(config, addresses))
  return {
    url: url?.origin,
    hasSubdomains: config.domains.some((domain) => domainToASCII(domain) === url?.hostname),
    ...(config.serve === 'published' && { isPublishedOnly: true }),
  }
}
