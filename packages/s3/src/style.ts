/** A client names the bucket in the path, or in the host. Only `domains` tells the peer which. */

import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import { isBucketName } from '@cluster/interface'

export interface HostStyle {
  /** The bucket in a host under one of `domains`. */
  readonly bucket?: string | undefined
  /** The buckets with which any other host may start. */
  readonly candidates: readonly string[]
}

/** The longest domain decides, so that `s3.example.net` is no bucket if both it and `example.net` are listed. */
export function styleOf(header: string, domains: readonly string[]): HostStyle {
  const host = header.toLowerCase().replace(/\.?(:\d+)?$/, '')
  const lengths = domains
    .map((domain) => `.${domainToASCII(domain)}`)
    .flatMap((end) => (`.${host}`.endsWith(end) ? end.length : []))
  if (lengths.length > 0) return { bucket: host.slice(0, -Math.max(...lengths)) || undefined, candidates: [] }
  // A bucket's name has at most 63 characters.
  const dots = isIP(host) ? [] : [...host.slice(0, 64).matchAll(/\./g)]
  return { candidates: dots.map(({ index }) => host.slice(0, index)).filter(isBucketName) }
}
