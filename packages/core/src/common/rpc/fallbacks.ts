/**
 * The calls that Go peers or earlier releases lack, and what stands in for them. A fallback also applies if a peer
 * refuses a call, as in crdt mode, or has not been asked for its release yet.
 */

import {
  type AbortOptions,
  type BlockRun,
  type CidText,
  type Clock,
  type PeerId,
  type RepoGc,
  TrackerStatus,
} from '@cluster/interface'
import { emptyOverview, type PeerHealthFacts } from '@cluster/interface/health'
import { ifSupported, lacksMethod } from '@cluster/rpc'
import { callAll, PEER_TIMEOUT_MS, within, withMethods } from '@cluster/runtime'
import { HOLDINGS, type Holding, lookUpHoldings } from './holdings.ts'
import type { MemberReleases } from './member-releases.ts'
import type { PeerLinks } from './peer-links.ts'
import { accountQueries, isBefore, type Release } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'
import type { ReportChunk } from './replica-report.ts'
import { lacking } from './supplied.ts'

type Remote<Name extends keyof RemotePeers> = Pick<RemotePeers, Name>

/**
 * The first release with each method. `replicaReport` and `verifyLocal` are always sent, since their refusal shows that
 * a holder is alive.
 */
const SINCE = {
  blockGet: '1.0.0-format2',
  overview: '1.0.0-format2',
  history: '1.0.0-format3',
  holdings: '1.0.0-format3',
  invitations: '1.0.0-format3',
  links: '1.0.0-format3',
  pinSizes: '1.0.0-format3',
  progress: '1.0.0-format3',
  purge: '1.0.0-format3',
  revokeInvitation: '1.0.0-format3',
  beginUpload: '1.1.0',
  blockOwners: '1.1.0',
  orphans: '1.1.0',
  readReplica: '1.1.0',
  repoGcForced: '1.1.0',
  sealBatch: '1.1.0',
  hasContent: '1.2.0',
  storeAll: '1.2.0',
  pullBlocks: '1.3.0',
  prepareAccountsV3: '2.0.0',
} as const satisfies Partial<Record<keyof RemotePeers, Release>>

/** The reply that stands in for that of a peer without the method. */
const DEFAULTS = {
  // Such a peer has no invitations, orphans or history.
  invitations: [],
  revokeInvitation: undefined,
  orphans: [],
  history: { entries: [], hasMore: false, isComplete: false, truncated: [] },
  // It has no leases, and takes an upload as one stream of blocks.
  beginUpload: 'stream',
  storeAll: 'stream',
  // Any other reply would claim something that the peer has not checked or done.
  blockGet: 'unsupported',
  blockOwners: 'unsupported',
  hasContent: 'unsupported',
  holdings: 'unsupported',
  pullBlocks: 'unsupported',
  purge: 'unsupported',
  readReplica: 'unsupported',
  sealBatch: 'unsupported',
  verifyLocal: 'unsupported',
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
  const lacks = (peer: PeerId, since: Release) => isBefore(releases.current(peer) ?? since, since)
  // The wrappers pass the arguments on unchanged, so their types do not matter here.
  const methods = remote as Record<keyof typeof SINCE, (peer: PeerId, ...rest: never[]) => Promise<unknown>>
  const checked = (Object.keys(SINCE) as (keyof typeof SINCE)[]).map((name) => [
    name,
    (peer: PeerId, ...rest: never[]) =>
      lacks(peer, SINCE[name]) ? Promise.reject(lacking(name)) : methods[name](peer, ...rest),
  ])
  return withMethods(remote, {
    ...Object.fromEntries(checked),
    ...accountQueries(releaseOf),
    releaseOf,
  } satisfies Partial<RemotePeers>)
}

export interface MembersBeforeDeps {
  readonly self: PeerId
  readonly peerSet: { storagePeers(): readonly PeerId[] }
  readonly remote: Remote<'releaseOf'>
  readonly clock: Clock
}

/** The members that run Go or a release before `release`, whether they are up or not. Unknown ones are left out. */
export async function membersBefore(
  { self, peerSet, remote, clock }: MembersBeforeDeps,
  release: Release,
  options: AbortOptions,
): Promise<PeerId[]> {
  const others = peerSet.storagePeers().filter((peer) => peer !== self)
  const ask = (peer: PeerId, to: AbortOptions) => remote.releaseOf(peer, to)
  const replies = await Array.fromAsync(callAll(others, ask, { ...options, clock, limitMs: RELEASE_TIMEOUT_MS }))
  return replies.flatMap((reply) => ('value' in reply && isBefore(reply.value, release) ? [reply.peer] : [])).sort()
}

/** A peer without an overview has only its identity. */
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

/** A peer without `Links` lists the members instead, for which it calls each of them. Then `isChecked` is true. */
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

/**
 * How much of each DAG a peer has. A peer without `Holdings` is asked for each root block. Go serves no blocks, so only
 * the pins that are allocated to it are found. The result is empty if the peer does not trust this one.
 */
export async function holdingsOf(
  remote: Remote<'holdings' | 'blockGet' | 'status'>,
  peer: PeerId,
  cids: readonly CidText[],
  options: AbortOptions,
): Promise<readonly Holding[]> {
  const bytes = await ifSupported(remote.holdings(peer, cids, options))
  if (bytes !== undefined) return Array.from(bytes, (byte) => HOLDINGS[byte] ?? 'none')
  const holding = async (cid: CidText): Promise<Holding> => {
    const root = await ifSupported(remote.blockGet(peer, cid, options))
    if (root?.length === 0) return 'none'
    if ((await remote.status(peer, cid, options)).status === TrackerStatus.pinned) return 'pin'
    return root === undefined ? 'none' : 'root'
  }
  return (await ifSupported(lookUpHoldings(cids, holding))) ?? []
}

/** The sizes that a peer knows of whole DAGs. One without `PinSizes` knows none. */
export async function dagSizesOn(
  remote: Remote<'pinSizes'>,
  peer: PeerId,
  cids: readonly CidText[],
  options: AbortOptions,
): Promise<readonly (number | undefined)[]> {
  const sizes = (await ifSupported(remote.pinSizes(peer, cids, options))) ?? []
  return sizes.map((size) => (size && size.depth < 0 ? size.bytes : undefined))
}

/** Reads one block as a run. A peer without `PullBlocks` returns empty bytes for a block that it lacks. */
export async function pullBlock(
  remote: Remote<'pullBlocks' | 'blockGet'>,
  peer: PeerId,
  cid: CidText,
  options: AbortOptions,
): Promise<BlockRun | 'unsupported'> {
  const run = await callOrDefault(remote, 'pullBlocks', peer, { cids: [cid], bytesMax: 0 }, options)
  if (run !== 'unsupported') return run
  const data = await callOrDefault(remote, 'blockGet', peer, cid, options)
  return data === 'unsupported' ? data : [data]
}

/** A peer that cannot force a collection runs an ordinary one. */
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
