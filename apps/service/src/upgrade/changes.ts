/** The changes with which a release makes an existing peer behave differently, although its settings are the same. */

import { modeOf } from '../config/consensus.ts'
import { type Finding, failed, warn } from '../doctor/finding.ts'
import { bucketsInHosts } from './buckets-in-hosts.ts'
import { closedApis, secretOnClusterPort } from './closed-apis.ts'
import { emptyVariables } from './empty-variables.ts'
import { fileRights } from './file-rights.ts'
import { dataFormatOf, isBefore } from './format-marker.ts'
import { keptVersions } from './kept-versions.ts'
import { overflowUid } from './overflow-uid.ts'
import { privateCluster } from './private-cluster.ts'
import { removedPeers } from './removed-peers.ts'
import { returningGateway } from './returning-gateway.ts'
import { siteNames } from './site-names.ts'
import { twoPeers } from './two-peers.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

interface Change {
  /** The release that makes the change. The check runs for data that an earlier release has last used. */
  readonly release: string
  /** Undefined if the peer is not affected. The operator applies the fix first, so it must suit the old release too. */
  check(peer: UpgradedPeer): Promise<Finding | undefined> | Finding | undefined
}

const skippedRelease = (): Finding =>
  warn(
    'upgrade',
    'a release before 2.0.0 has last used this data. The changes of 2.0.0 apply too, and this check does not list them',
    'follow docs/operations/upgrading.md#from-an-older-release, and the upgrade steps of 2.0.0 in the changelog',
  )

const CHANGES: readonly Change[] = [
  { release: '2.0.0', check: skippedRelease },
  { release: '2.0.0', check: emptyVariables },
  { release: '3.0.0', check: bucketsInHosts },
  { release: '3.0.0', check: keptVersions },
  { release: '3.0.0', check: removedPeers },
  { release: '3.0.0', check: closedApis },
  { release: '3.0.0', check: privateCluster },
  { release: '3.0.0', check: secretOnClusterPort },
  { release: '3.0.0', check: twoPeers },
  { release: '3.0.0', check: returningGateway },
  { release: '3.0.0', check: siteNames },
  { release: '3.0.0', check: overflowUid },
  { release: '3.0.0', check: fileRights },
]

/** Warns of the changes that affect a peer, since the release that last used its data. */
export async function* changeFindings(peer: UpgradedPeer, changes = CHANGES): AsyncGenerator<Finding> {
  const marker = await dataFormatOf(modeOf(peer.config).folder)
  if (marker === undefined) return
  for (const { release, check } of changes) {
    if (!isBefore(marker, release)) continue
    // A check that fails must not hide the changes after it.
    const finding = await Promise.resolve(peer)
      .then(check)
      .catch((err: unknown) => failed('upgrade', err))
    if (finding !== undefined) yield finding
  }
}
