import { goDuration } from '@cluster/interface'
import * as z from 'zod'
import { httpTimes } from '../http/http-times.ts'

/**
 * The section `api.ipfsproxy` of service.json (docs/go/files.md#servicejson). Durations are Go's text in the file and
 * milliseconds here.
 */
export const ipfsProxySection = z.strictObject({
  listen_multiaddress: z
    .array(z.string())
    .prefault(['/ip4/127.0.0.1/tcp/9095'])
    .describe(
      'Where the proxy listens: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. One address, or several. ' +
        'Empty: the default. To switch the proxy off, remove its section.',
    ),
  node_multiaddress: z
    .string()
    .prefault('/ip4/127.0.0.1/tcp/5001')
    .describe(
      'RPC of the IPFS daemon that gets what the cluster does not answer itself. Mostly that of `ipfs_connector.ipfshttp`.',
    ),
  node_https: z.boolean().prefault(false).describe('Whether that daemon speaks HTTPS.'),
  log_file: z
    .string()
    .prefault('')
    .describe(
      "File for a line about each request, in Apache's common format, relative to the configuration folder. " +
        'Empty: they are in the log of the peer, at the level debug.',
    ),
  ...httpTimes('1m0s'),
  extract_headers_extra: z
    .array(z.string())
    .prefault([])
    .describe("Headers that the cluster's own answers take from those of the daemon, besides those of CORS."),
  extract_headers_path: z
    .string()
    .min(1)
    .prefault('/api/v0/version')
    .describe('The path at which the daemon is asked for the headers to extract.'),
  extract_headers_ttl: goDuration
    .prefault('5m0s')
    .describe('How long these headers are remembered. Shorter: the daemon is asked more often. `0s`: for ever.'),
})

type Section = z.output<typeof ipfsProxySection>
export type IpfsProxyConfig = {
  readonly [Key in keyof Section]: Section[Key] extends string[] ? readonly string[] : Section[Key]
}

export const defaultIpfsProxyConfig: IpfsProxyConfig = ipfsProxySection.parse({})
