/** The changes with which a release makes an existing peer behave differently, although its settings are the same. */

import { modeOf } from '../config/consensus.ts'
import { type Finding, failed } from '../doctor/finding.ts'
import { anonymousClients, otherWebsites } from './anonymous-access.ts'
import { defaultGroup, ephemeralRepository, twoCrdtPeers } from './changes-1.2.ts'
import { exposedBackups } from './exposed-backups.ts'
import { foreignUploads } from './foreign-uploads.ts'
import { dataFormatOf } from './format-marker.ts'
import { fullKubo } from './full-kubo.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

interface Change {
  /** The release that makes the change. The check runs for data that an earlier release has last used. */
  readonly release: string
  /** Undefined if the peer is not affected. The operator applies the fix first, so it must suit the old release too. */
  check(peer: UpgradedPeer): Promise<Finding | undefined> | Finding | undefined
}

const CHANGES: readonly Change[] = [
  { release: '1.2.0', check: defaultGroup },
  { release: '1.2.0', check: ephemeralRepository },
  { release: '1.2.0', check: twoCrdtPeers },
  { release: '2.0.0', check: foreignUploads },
  { release: '2.0.0', check: fullKubo },
  { release: '2.0.0', check: anonymousClients },
  { release: '2.0.0', check: otherWebsites },
  { release: '2.0.0', check: exposedBackups },
]

/** Warns of the changes that affect a peer, since the release that last used its data. */
export async function* changeFindings(peer: UpgradedPeer, changes = CHANGES): AsyncGenerator<Finding> {
  const marker = await dataFormatOf(modeOf(peer.config).folder)
  if (marker === undefined) return
  // The first release recorded no version.
  const version = /^\d/.test(marker.version) ? marker.version : '0'
  for (const { release, check } of changes) {
    if (version.localeCompare(release, 'en', { numeric: true }) >= 0) continue
    // A check that fails must not hide the changes after it.
    const finding = await Promise.resolve(peer)
      .then(check)
      .catch((err: unknown) => failed('upgrade', err))
    if (finding !== undefined) yield finding
  }
}
