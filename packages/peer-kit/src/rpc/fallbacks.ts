/**
 * The calls that Go peers lack, and what stands in for them. A fallback also applies if a peer
 * refuses a call, as in crdt mode, or has not been asked for its release yet.
 */

import { emptyOverview } from '@cluster/health'
import type { PeerHealthFacts } from '@cluster/interface'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  type OwnReplication,
  type PeerId,
  type RepoGc,
} from '@cluster/interface'
import { ifSupported, lacksMethod, NOT_FOUND } from '@cluster/rpc'
import { callAll, PEER_TIMEOUT_MS, within, withMethods } from '@cluster/runtime'
import type { MemberReleases } from './member-releases.ts'
import type { PeerLinks } from './peer-links.ts'
import { accountsVersionOf } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'
import type { ReportChunk } from './replica-report.ts'

/** The error of a peer that does not have a method. */
export const lacking = (name: string) => new ClusterError('RPC_FAILED', { why: `${NOT_FOUND} method ${name}` })

type Remote<Name extends keyof RemotePeers> = Pick<RemotePeers, Name>

/** The calls that a Go peer is not sent. `replicaReport` is sent, since its refusal shows that a holder is alive. */
const NOT_SENT_TO_GO = [
  'admissions',
  'beginUpload',
  'blockGet',
  'blockOwners',
  'downloads',
  'hasContent',
  'history',
  'holdings',
  'invitations',
  'links',
  'orphans',
  'overview',
  'pinSizes',
  'progress',
  'pullBlocks',
  'purge',
  'readReplica',
  'repoGcForced',
  'revokeInvitation',
  'sealBatch',
  'storeAll',
] as const satisfies readonly (keyof RemotePeers)[]

/** The reply that stands in for that of a peer without the method. */
const DEFAULTS = {
  // Such a peer has no invitations, orphans or history, and holds nothing for its downloads.
  downloads: [],
  invitations: [],
  revokeInvitation: undefined,
  orphans: [],
  history: { entries: [], hasMore: false, isComplete: false, truncated: [] },
  // It has no leases, and takes an upload as one stream of blocks.
  beginUpload: 'stream',
  storeAll: 'stream',
  // Any other reply would claim something that the peer has not checked or done.
  blockOwners: 'unsupported',
  hasContent: 'unsupported',
  holdings: 'unsupported',
  progress: 'unsupported',
  pullBlocks: 'unsupported',
  purge: 'unsupported',
  readReplica: 'unsupported',
  sealBatch: 'unsupported',
  // Only a peer that does not trust this one refuses it.
  status: 'unsupported',
} as const satisfies Partial<Record<keyof RemotePeers, unknown>>

const RELEASE_TIMEOUT_MS = 2_000

/** Calls a method that some peers lack. For those, it resolves to the method's row in `DEFAULTS`. */
export function callOrDefault<Name extends keyof typeof DEFAULTS>(
  remote: Remote<NoInfer<Name>>,
  name: Name,
  ...args: Parameters<RemotePeers[Name]>
): Promise<Awaited<ReturnType<RemotePeers[Name]>> | (typeof DEFAULTS)[Name]> {
  const call: Promise<Awaited<ReturnType<RemotePeers[Name]>>> = Reflect.apply(remote[name], remote, args)
  return call.catch((err: unknown) => (lacksMethod(err) ? DEFAULTS[name] : Promise.reject(err)))
}

/** Whether a peer has carried out the calls that prepare it for accounts. It is unfit for them if it lacks one. */
export const isPreparedBy = async (calls: Promise<void>): Promise<boolean> =>
  (await ifSupported(calls.then(() => true))) ?? false

/** Answers questions about releases from the records, and sends a connected peer no call that it is known to lack. */
export function withReleases(remote: RemotePeers, releases: MemberReleases): RemotePeers {
  const releaseOf: RemotePeers['releaseOf'] = (peer, options) => releases.of(peer, options)
  // The wrappers pass the arguments on unchanged, so their types do not matter here.
  const methods = remote as Record<
    (typeof NOT_SENT_TO_GO)[number],
    (peer: PeerId, ...rest: never[]) => Promise<unknown>
  >
  const checked = NOT_SENT_TO_GO.map((name) => [
    name,
    (peer: PeerId, ...rest: never[]) =>
      releases.current(peer) === 'go' ? Promise.reject(lacking(name)) : methods[name](peer, ...rest),
  ])
  return withMethods(remote, {
    ...Object.fromEntries(checked),
    accountsVersion: async (peer, options) => accountsVersionOf(await releaseOf(peer, options)),
    releaseOf,
  } satisfies Partial<RemotePeers>)
}

export interface GoMembersDeps {
  readonly self: PeerId
  readonly peerSet: { storagePeers(): readonly PeerId[] }
  readonly remote: Remote<'releaseOf'>
  readonly clock: Clock
}

/** The members that run Go, whether they are up or not. Unknown ones are left out. */
export async function goMembers(
  { self, peerSet, remote, clock }: GoMembersDeps,
  options: AbortOptions,
): Promise<PeerId[]> {
  const others = peerSet.storagePeers().filter((peer) => peer !== self)
  const ask = (peer: PeerId, to: AbortOptions) => remote.releaseOf(peer, to)
  const replies = await Array.fromAsync(callAll(others, ask, { ...options, clock, limitMs: RELEASE_TIMEOUT_MS }))
  return replies.flatMap((reply) => ('value' in reply && reply.value === 'go' ? [reply.peer] : [])).sort()
}

/** A Go peer has no overview, only its identity. */
export async function overviewOf(
  remote: Remote<'overview' | 'id'>,
  peer: PeerId,
  options: AbortOptions,
): Promise<PeerHealthFacts> {
  const overview = await ifSupported(remote.overview(peer, options))
  if (overview !== undefined) return { ...overview, peer, error: '' }
  const { peername, version, error, ipfs } = await remote.id(peer, options)
  return { ...emptyOverview(peer, peername), version, error, ipfsError: ipfs.error }
}

/** A Go peer has only its configured default. Its recorded release tells that even while it is down. */
export async function replicationOn(
  remote: Remote<'releaseOf' | 'replication'>,
  peer: PeerId,
  options: AbortOptions,
): Promise<OwnReplication | 'unsupported' | 'unknown'> {
  if ((await remote.releaseOf(peer, options)) === 'go') return 'unsupported'
  return (await ifSupported(remote.replication(peer, options))) ?? 'unknown'
}

/** A Go peer lists the members instead, for which it calls each of them. Then `isChecked` is true. */
export async function linksOf(
  { remote, clock }: { readonly remote: Remote<'links' | 'swarmPeers' | 'peers'>; readonly clock: Clock },
  peer: PeerId,
  options: AbortOptions,
): Promise<PeerLinks & { readonly isChecked?: true }> {
  const links = await ifSupported(within(clock, PEER_TIMEOUT_MS, options, (to) => remote.links(peer, [], to)))
  if (links !== undefined) return links
  const swarm = within(clock, PEER_TIMEOUT_MS, options, (to) => remote.swarmPeers(peer, to)).catch(() => [])
  const peers = await Array.fromAsync(remote.peers(peer, options))
  const own = peers.find(({ id }) => id === peer)
  return {
    peername: own?.peername ?? '',
    peers: peers.filter(({ id, error }) => id !== peer && error === '').map(({ id }) => id),
    ipfs: own?.ipfs.id === undefined || own.ipfs.error !== '' ? undefined : { id: own.ipfs.id, swarm: await swarm },
    isChecked: true,
  }
}

/** The sizes that a peer knows of whole DAGs. A Go peer knows none. */
export async function dagSizesOn(
  remote: Remote<'pinSizes'>,
  peer: PeerId,
  cids: readonly CidText[],
  options: AbortOptions,
): Promise<readonly (number | undefined)[]> {
  const sizes = (await ifSupported(remote.pinSizes(peer, cids, options))) ?? []
  return sizes.map((size) => (size && size.depth < 0 ? size.bytes : undefined))
}

/** A Go peer cannot force a collection, and runs an ordinary one. */
export async function collectGarbageOn(
  remote: Remote<'repoGcLocal' | 'repoGcForced'>,
  peer: PeerId,
  isForced: boolean | undefined,
  options: AbortOptions,
): Promise<RepoGc> {
  const forced = isForced ? await ifSupported(remote.repoGcForced(peer, options)) : undefined
  return forced === undefined ? remote.repoGcLocal(peer, options) : { ...forced, isForced: true }
}

/** The chunks of a replica report. There are none if the peer lacks the method: its statuses have to do. */
export async function* reportIfSupported(request: () => AsyncIterable<ReportChunk>): AsyncGenerator<ReportChunk> {
  let hasBegun = false
  try {
    for await (const chunk of request()) {
      hasBegun = true
      yield chunk
    }
  } catch (err) {
    if (hasBegun || !lacksMethod(err)) throw err
  }
}
