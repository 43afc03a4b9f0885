import { type AbortOptions, isClusterError, type PeerId } from '@cluster/interface'
import { type Callers, ifSupported } from '@cluster/rpc'
import type { PeerMethods } from './methods.ts'

/**
 * What a peer can run, oldest first. These names are stored and sent to other peers. `old` is any release before 2.0.0,
 * and `2.0.0` also stands for later ones. `2.0.0-new` has data that was created by such a release, or has the latest
 * format, so that nobody needs to go back to an earlier format.
 */
export const RELEASES = ['go', 'old', '2.0.0', '2.0.0-new'] as const
export type Release = (typeof RELEASES)[number]

/**
 * An `old` member gets no log entries until it is upgraded, so it need not delay the first account, which brings
 * version 2. It does delay `finalize-upgrade`.
 */
const ACCOUNTS_VERSIONS: Record<Release, number> = { go: 0, old: 2, '2.0.0': 3, '2.0.0-new': 3 }

/** The latest version of the accounts that a member allows its cluster to use, or 0. */
export const accountsVersionOf = (release: Release): number => ACCOUNTS_VERSIONS[release]

export const areOldFeatures = (features: readonly string[]): boolean => !features.includes('accounts-v3')

type Query<T> = (peer: PeerId, options?: AbortOptions) => Promise<T>

/**
 * Asks a peer what it runs. Its version does not tell, since Go's numbers overlap with ours. Both methods are open to
 * every caller, so a refusal means that the peer lacks them.
 */
export async function queryRelease(
  remote: Pick<Callers<PeerMethods>, 'clusterId'> & { readonly features: Query<readonly string[]> },
  peer: PeerId,
  options?: AbortOptions,
): Promise<Release> {
  const features = await ifSupported(remote.features(peer, options))
  if (features === undefined) return (await isServed(remote.clusterId(peer, options))) ? 'old' : 'go'
  if (areOldFeatures(features)) return 'old'
  return features.includes('new-data') ? '2.0.0-new' : '2.0.0'
}

/** A starting peer rejects an unknown method before it replies with STARTING. */
const isServed = async (call: Promise<unknown>): Promise<boolean> =>
  (await ifSupported(
    call.then(
      () => true,
      (err: unknown) => isClusterError(err, 'STARTING') || Promise.reject(err),
    ),
  )) ?? false
