import { type AbortOptions, type Clock, ClusterError, type PeerId } from '@cluster/interface'
import type { JsonFiles } from '@cluster/runtime'
import { MemberRecords, type MemberRecordsDeps, savedAnswers } from './member-records.ts'
import { RELEASES, type Release } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'

export interface MemberReleasesDeps extends MemberRecordsDeps {
  readonly remote: Pick<RemotePeers, 'releaseOf' | 'recordedRelease'>
}

/** If this file is missing, or names a release before 2.0.0, the peer's next start checks that no member is old. */
export const RELEASES_FILE = 'peer-releases.json'

/** For this long after a failed query, a peer's votes wait for no other, so that a failing RPC cannot cost the quorum. */
const UNASKED_MS = 30_000

const refusalOf = (peer: PeerId) => new ClusterError('OLD_RELEASE', { peers: [peer] })

/** Leaves a file that exists and has only the names of `RELEASES`, so that later starts make no check. */
async function dropUnknownReleases(files: JsonFiles | undefined): Promise<void> {
  const state = savedAnswers(files, RELEASES_FILE)
  const found = await state.read(undefined)
  const records = Object.entries(found?.peers ?? {})
  const known = records.filter(([, name]) => RELEASES.some((release) => release === name))
  if (found === undefined || known.length < records.length) await state.write({ peers: Object.fromEntries(known) })
}

/** Records what each member runs (docs/internals/architecture.md#mixed-releases). */
export class MemberReleases extends MemberRecords<Release> {
  readonly #clock: Clock
  readonly #unaskedUntil = new Map<PeerId, number>()

  constructor({ remote, ...deps }: MemberReleasesDeps) {
    super(deps, {
      subject: 'release',
      file: RELEASES_FILE,
      answers: RELEASES,
      async ask(peer, options) {
        const release = await remote.releaseOf(peer, options)
        if (release === 'old') deps.logger.error(refusalOf(peer).message)
        return release
      },
      askAbout: (other, peer, options) => remote.recordedRelease(other, peer, options),
    })
    this.#clock = deps.clock
  }

  override async open(...[members, files]: Parameters<MemberRecords<Release>['open']>): Promise<void> {
    // An unreadable file is reported below, and a failing disk by the stores that matter more.
    await dropUnknownReleases(files).catch(() => undefined)
    await super.open(members, files)
  }

  /** Whether a connected peer has answered as an old release. A mere record does not count: it may have been upgraded. */
  isOld(peer: PeerId): boolean {
    return this.recorded(peer) === 'old' && this.current(peer) === 'old'
  }

  /** Whether a peer may take part in an election. Asks one that has not answered since it connected. */
  async mayVote(peer: PeerId): Promise<boolean> {
    if (this.#clock.monotonic() < (this.#unaskedUntil.get(peer) ?? 0)) return !this.isOld(peer)
    try {
      return (await this.ask(peer)) !== 'old'
    } catch {
      this.#unaskedUntil.set(peer, this.#clock.monotonic() + UNASKED_MS)
      return true
    }
  }

  /** Throws OLD_RELEASE. Makes no call. */
  refuseIfOld(peer: PeerId): void {
    if (this.isOld(peer)) throw refusalOf(peer)
  }

  /** Like `refuseIfOld`, but first asks a peer that has not answered since it connected. Throws the error of that call. */
  async askWhetherOld(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    if ((await this.ask(peer, options)) === 'old') throw refusalOf(peer)
  }
}
