import { goDuration } from '@cluster/interface'
import * as z from 'zod'
import { httpTimes } from '../http/http-times.ts'

/**
 * The `api.ipfsproxy` section of service.json (docs/internals/go/files.md#servicejson). Durations are Go duration strings in the
 * file, and milliseconds once parsed.
 */
export const ipfsProxySection = z.strictObject({
  listen_multiaddress: z
    .array(z.string())
    .prefault(['/ip4/127.0.0.1/tcp/9095'])
    .describe(
      'One or more listen addresses of the proxy: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. ' +
        'An empty value selects the default address. To disable the proxy, remove its section.',
    ),
  node_multiaddress: z
    .string()
    .prefault('/ip4/127.0.0.1/tcp/5001')
    .describe(
      'RPC address of the IPFS daemon to which the proxy forwards requests. Usually the same as in `ipfs_connector.ipfshttp`.',
    ),
  node_https: z.boolean().prefault(false).describe('Whether to connect to the IPFS daemon over HTTPS.'),
  log_file: z
    .string()
    .prefault('')
    .describe(
      "Access log file, in Apache's Common Log Format, relative to the configuration folder. " +
        'If empty, requests are logged in the main log of the peer, at debug level.',
    ),
  ...httpTimes('1m0s'),
  extract_headers_extra: z
    .array(z.string())
    .prefault([])
    .describe(
      "Additional headers to copy from the IPFS daemon's responses into the responses that the proxy generates itself. CORS headers are always copied.",
    ),
  extract_headers_path: z
    .string()
    .min(1)
    .prefault('/api/v0/version')
    .describe(
      'The URL path that the proxy requests from the IPFS daemon, to obtain the headers that it copies into its own responses.',
    ),
  extract_headers_ttl: goDuration
    .prefault('5m0s')
    .describe(
      'How long the proxy caches the headers that it copies from the IPFS daemon. With a lower value, the proxy queries the daemon more often. `0s`: forever.',
    ),
})

type Section = z.output<typeof ipfsProxySection>
export type IpfsProxyConfig = {
  readonly [Key in keyof Section]: Section[Key] extends string[] ? readonly string[] : Section[Key]
}

export const defaultIpfsProxyConfig: IpfsProxyConfig = ipfsProxySection.parse({})
