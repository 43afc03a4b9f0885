import { domainList, httpApiSection, httpTimes, listenAddresses } from '@cluster/rest-api/config'
import * as z from 'zod'

const { shape } = httpApiSection
const times = httpTimes('2m0s')

/** The `api.s3` section of service.json. Durations are Go duration strings in the file, and milliseconds once parsed. */
export const s3Section = z.strictObject({
  http_listen_multiaddress: listenAddresses
    .prefault('/ip4/127.0.0.1/tcp/9099')
    .describe(
      'One or more listen addresses of the S3 endpoint: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`.',
    ),
  domains: domainList
    .prefault(['localhost'])
    .describe(
      'Domains under which clients may name a bucket in the host, as `BUCKET.DOMAIN`. Each needs wildcard DNS records. ' +
        'On such a domain itself, and on any other host, the bucket is the first part of the path. ' +
        "List the endpoint's host if it starts with the name of a bucket.",
    ),
  ssl_cert_file: shape.ssl_cert_file,
  ssl_key_file: shape.ssl_key_file,
  ...times,
  // A copy has two percent-encoded keys of up to 3 KiB each, and 8 KiB of the object's headers.
  max_header_bytes: times.max_header_bytes
    .unwrap()
    .prefault(16_384)
    .describe(times.max_header_bytes.description ?? ''),
  http_log_file: shape.http_log_file,
  cors_allowed_origins: shape.cors_allowed_origins,
  cors_allowed_methods: shape.cors_allowed_methods,
  cors_allowed_headers: shape.cors_allowed_headers,
  cors_exposed_headers: shape.cors_exposed_headers,
  cors_allow_credentials: shape.cors_allow_credentials,
  cors_max_age: shape.cors_max_age,
})
export type S3Config = z.output<typeof s3Section>
