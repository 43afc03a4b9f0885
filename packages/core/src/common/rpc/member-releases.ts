import type { PeerId } from '@cluster/interface'
import { MemberRecords, type MemberRecordsDeps } from './member-records.ts'
import { isBefore, RELEASES, type Release } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'

export interface MemberReleasesDeps extends MemberRecordsDeps {
  readonly remote: Pick<RemotePeers, 'releaseOf' | 'recordedRelease'>
}

/** Records what each member runs (docs/internals/architecture.md#mixed-releases). */
export class MemberReleases extends MemberRecords<Release> {
  constructor({ remote, ...deps }: MemberReleasesDeps) {
    super(deps, {
      subject: 'release',
      answers: RELEASES,
      ask: (peer, options) => remote.releaseOf(peer, options),
      askAbout: (other, peer, options) => remote.recordedRelease(other, peer, options),
    })
  }

  /** Whether a peer is recorded as running Go or a release before `release`. */
  isBefore(peer: PeerId, release: Release): boolean {
    return isBefore(this.recorded(peer) ?? release, release)
  }
}
