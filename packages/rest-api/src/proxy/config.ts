import { goDuration } from '@cluster/interface'
import * as z from 'zod'
import { httpTimes } from '../http/http-times.ts'

/**
 * The `api.ipfsproxy` section of service.json (docs/go/files.md#servicejson). Durations are Go duration strings in the
 * file, and milliseconds once parsed.
 */
export const ipfsProxySection = z.strictObject({
  listen_multiaddress: z
    .array(z.string())
    .prefault(['/ip4/127.0.0.1/tcp/9095'])
    .describe(
      'One or more listen addresses of the proxy: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. ' +
        'Empty selects the default. To disable the proxy, remove its section.',
    ),
  node_multiaddress: z
    .string()
    .prefault('/ip4/127.0.0.1/tcp/5001')
    .describe(
      'RPC address of the IPFS daemon that requests are forwarded to. Usually the same as in `ipfs_connector.ipfshttp`.',
    ),
  node_https: z.boolean().prefault(false).describe('Whether to connect to the IPFS daemon over HTTPS.'),
  log_file: z
    .string()
    .prefault('')
    .describe(
      "Access log file, in Apache's Common Log Format, relative to the configuration folder. " +
        'If empty, requests go to the peer log at debug level.',
    ),
  ...httpTimes('1m0s'),
  extract_headers_extra: z
    .array(z.string())
    .prefault([])
    .describe("Headers, besides the CORS ones, to copy from the daemon's responses into the cluster's own."),
  extract_headers_path: z
    .string()
    .min(1)
    .prefault('/api/v0/version')
    .describe('The daemon path that is requested to obtain the headers to copy.'),
  extract_headers_ttl: goDuration
    .prefault('5m0s')
    .describe('How long the copied headers are cached. Lower values query the daemon more often. `0s`: forever.'),
})

type Section = z.output<typeof ipfsProxySection>
export type IpfsProxyConfig = {
  readonly [Key in keyof Section]: Section[Key] extends string[] ? readonly string[] : Section[Key]
}

export const defaultIpfsProxyConfig: IpfsProxyConfig = ipfsProxySection.parse({})
