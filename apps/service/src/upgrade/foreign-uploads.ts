import { type Finding, warn } from '../doctor/finding.ts'
import { hasAccounts } from './accounts-marker.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

export const foreignUploads = ({ config }: UpgradedPeer): Finding | undefined =>
  hasAccounts(config)
    ? warn(
        'accounts',
        "an account can no longer pin another owner's unpublished upload by its CID. Existing pins stay",
        'if accounts pass CIDs to each other, have the owner publish the content, or pin it with `ipfs-cluster-ctl --account NAME pin add CID`',
      )
    : undefined
