import { type AbortOptions, isClusterError, type PeerId } from '@cluster/interface'
import { type Callers, ifSupported } from '@cluster/rpc'
import type { PeerMethods } from './methods.ts'

/**
 * What a peer can run, oldest first. These names are stored and sent to other peers. `old` is any release before the
 * last one. `2.0.0` also stands for later releases, and `2.0.0-new` has data that no earlier release has written, so
 * that nobody needs to go back.
 */
export const RELEASES = ['go', 'old', '1.3.0', '2.0.0', '2.0.0-new'] as const
export type Release = (typeof RELEASES)[number]

const ACCOUNTS_VERSIONS: Record<Release, number> = { go: 0, old: 2, '1.3.0': 2, '2.0.0': 3, '2.0.0-new': 3 }

/** The latest version of the accounts that a member can apply, or 0. An `old` one takes part again only as 1.3.0 or later. */
export const accountsVersionOf = (release: Release): number => ACCOUNTS_VERSIONS[release]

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
  if (features.includes('accounts-v3')) return features.includes('new-data') ? '2.0.0-new' : '2.0.0'
  return features.includes('pull-blocks') ? '1.3.0' : 'old'
}

/** A starting peer rejects an unknown method before it replies with STARTING. */
const isServed = async (call: Promise<unknown>): Promise<boolean> =>
  (await ifSupported(
    call.then(
      () => true,
      (err: unknown) => isClusterError(err, 'STARTING') || Promise.reject(err),
    ),
  )) ?? false
