import { type AbortOptions, isClusterError, type PeerId } from '@cluster/interface'
import { type Callers, ifSupported } from '@cluster/rpc'
import type { PeerMethods } from './methods.ts'

/**
 * What a peer can run, by the methods that it has: each release has all those of the former ones. The last entry also
 * stands for later releases. These names are stored and sent to other peers. `2.0.0-new` is 2.0.0 with data that
 * no earlier release has written, so that nobody needs to go back.
 */
export const RELEASES = [
  'go',
  '0.0.0',
  '1.0.0-format2',
  '1.0.0-format3',
  '1.1.0',
  '1.2.0',
  '1.3.0',
  '2.0.0',
  '2.0.0-new',
] as const
export type Release = (typeof RELEASES)[number]

export const isBefore = (release: Release, other: Release): boolean =>
  RELEASES.indexOf(release) < RELEASES.indexOf(other)

/** The latest version of the accounts that a release can apply, or 0. */
export const accountsVersionOf = (release: Release): number =>
  isBefore(release, '1.0.0-format3') ? 0 : isBefore(release, '1.1.0') ? 1 : isBefore(release, '2.0.0') ? 2 : 3

type Query<T> = (peer: PeerId, options?: AbortOptions) => Promise<T>

/** The methods with which a consensus provider asks about a peer's release. */
export const accountQueries = (
  releaseOf: Query<Release>,
): { accountSupport: Query<'supported' | 'earlier' | 'go'>; accountsVersion: Query<number> } => ({
  accountsVersion: async (peer, options) => accountsVersionOf(await releaseOf(peer, options)),
  async accountSupport(peer, options) {
    const release = await releaseOf(peer, options)
    return accountsVersionOf(release) > 0 ? 'supported' : release === 'go' ? 'go' : 'earlier'
  },
})

/**
 * Asks a peer what it runs. Its version does not tell: two releases print 1.0.0, and Go's numbers overlap with ours.
 * These three methods are open to every caller, so a refusal means that the peer lacks them.
 */
export async function queryRelease(
  remote: Pick<Callers<PeerMethods>, 'clusterId' | 'comparePinset'> & { readonly features: Query<readonly string[]> },
  peer: PeerId,
  options?: AbortOptions,
): Promise<Release> {
  const features = await ifSupported(remote.features(peer, options))
  if (features?.includes('accounts-v3')) return features.includes('new-data') ? '2.0.0-new' : '2.0.0'
  if (features?.includes('pull-blocks')) return '1.3.0'
  if (features?.includes('site-takedowns')) return '1.2.0'
  if (features !== undefined) return features.includes('accounts-v2') ? '1.1.0' : '1.0.0-format3'
  if (!(await isServed(remote.clusterId(peer, options)))) return 'go'
  // No peer draws a conclusion from a digest at index 0.
  return (await isServed(remote.comparePinset(peer, { index: 0, digest: '' }, options))) ? '1.0.0-format2' : '0.0.0'
}

/** A starting peer rejects an unknown method before it replies with STARTING. */
const isServed = async (call: Promise<unknown>): Promise<boolean> =>
  (await ifSupported(
    call.then(
      () => true,
      (err: unknown) => isClusterError(err, 'STARTING') || Promise.reject(err),
    ),
  )) ?? false
