import { type Finding, warn } from '../doctor/finding.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** A peer does not know the host names under which its clients reach it, so this warns every peer that serves S3. */
export const bucketsInHosts = ({ config }: UpgradedPeer): Finding | undefined =>
  config.api.s3 === undefined
    ? undefined
    : warn(
        'S3',
        'a request will be refused if its host starts with the name of a bucket, and is not under api.s3.domains',
        'if your endpoint has such a name, as media.example.org has for the bucket media, add it to api.s3.domains',
      )
