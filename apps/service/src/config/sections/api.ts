import { peerIdKey } from '@cluster/core'
import { gatewaySection } from '@cluster/gateway/section'
import { about, describedAs, httpAddresses, multiaddress, multiaddresses } from '@cluster/interface/settings'
import { httpApiSection, initialCors, ipfsProxySection } from '@cluster/rest-api/config'
import { s3Section } from '@cluster/s3/section'
import * as z from 'zod'

/** As in Go, an empty list means the default address. To disable an API, omit its section. */
const listenAt = (fallback: string) =>
  z
    .codec(httpAddresses, z.array(z.string()), {
      decode: (list) => (list.length === 0 ? [fallback] : list),
      encode: (list) => list,
    })
    .meta({ unsetByEmpty: true })
    .prefault(fallback)

const hidden = { hidden: true }
const http = httpApiSection.shape

function together(ctx: z.core.$RefinementCtx, keys: Readonly<Record<string, string | readonly string[]>>): void {
  const missing = Object.keys(keys).filter((key) => keys[key]?.length === 0)
  if (missing.length === 0 || missing.length === Object.keys(keys).length) return
  const message = `is missing: ${Object.keys(keys).join(', ')} must be set together`
  for (const key of missing) ctx.addIssue({ code: 'custom', path: [key], message, input: '' })
}

const httpApi = (address: string, description: string) =>
  about(
    httpApiSection
      .extend({
        http_listen_multiaddress: describedAs(http.http_listen_multiaddress, listenAt(address)),
        ssl_cert_file: http.ssl_cert_file.meta(hidden),
        ssl_key_file: http.ssl_key_file.meta(hidden),
        libp2p_listen_multiaddress: describedAs(http.libp2p_listen_multiaddress, multiaddresses.prefault([])).meta(
          hidden,
        ),
        id: describedAs(http.id, z.union([z.literal(''), peerIdKey]).prefault('')).meta(hidden),
        private_key: http.private_key.meta(hidden),
      })
      .superRefine((config, ctx) => {
        const { ssl_cert_file, ssl_key_file, libp2p_listen_multiaddress, id, private_key } = config
        together(ctx, { ssl_cert_file, ssl_key_file })
        together(ctx, { libp2p_listen_multiaddress, id, private_key })
      }),
    description,
  )

const REST_API = 'The REST API. Omit this section to disable it.'
export const restapi = about(
  httpApi('/ip4/127.0.0.1/tcp/9094', REST_API).safeExtend({
    dashboard: about(
      z.boolean().prefault(true).meta(hidden),
      'Whether the API serves the web dashboard at `/ui/`. Users have the same permissions there as in the API.',
    ),
    show_log: about(
      z.boolean().prefault(false).meta(hidden),
      'Whether the API and the dashboard expose the most recent log lines. These can contain pins, addresses and usernames.',
    ),
  }),
  REST_API,
)
export const pinsvcapi = httpApi(
  '/ip4/127.0.0.1/tcp/9097',
  'The pinning services API. Omit this section to disable it.',
)
export const httpApiInit = initialCors

const proxy = ipfsProxySection.shape

export const ipfsproxy = about(
  ipfsProxySection.extend({
    listen_multiaddress: describedAs(proxy.listen_multiaddress, listenAt('/ip4/127.0.0.1/tcp/9095')),
    node_multiaddress: describedAs(proxy.node_multiaddress, multiaddress.prefault('/ip4/127.0.0.1/tcp/5001')),
    node_https: proxy.node_https.meta(hidden),
    extract_headers_extra: proxy.extract_headers_extra.meta(hidden),
    extract_headers_path: proxy.extract_headers_path.meta(hidden),
    extract_headers_ttl: proxy.extract_headers_ttl.meta(hidden),
  }),
  'A proxy for the RPC API of the IPFS daemon that redirects the commands about pins to the cluster. Omit this section to disable it.',
)

export const gateway = about(
  gatewaySection
    .extend({
      http_listen_multiaddress: describedAs(
        gatewaySection.shape.http_listen_multiaddress,
        httpAddresses.meta({ unsetByEmpty: true }).prefault('/ip4/127.0.0.1/tcp/8090'),
      ),
      serve: gatewaySection.shape.serve.meta({ unsetByEmpty: true }),
      domains: gatewaySection.shape.domains.meta({ unsetByEmpty: true }),
    })
    .superRefine(({ ssl_cert_file, ssl_key_file }, ctx) => together(ctx, { ssl_cert_file, ssl_key_file })),
  "An HTTP gateway that serves the cluster's content to anyone who can reach it. It is off without this section, which any of its variables also adds.",
)

export const s3 = about(
  s3Section
    .extend({
      http_listen_multiaddress: describedAs(
        s3Section.shape.http_listen_multiaddress,
        listenAt('/ip4/127.0.0.1/tcp/9099'),
      ),
      domains: s3Section.shape.domains.meta({ unsetByEmpty: true }),
    })
    .superRefine(({ ssl_cert_file, ssl_key_file }, ctx) => together(ctx, { ssl_cert_file, ssl_key_file })),
  'The S3 API, for the buckets of accounts. It needs raft. It is off without this section, which any of its variables also adds.',
)
