import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'
import { MemberRecords, type MemberRecordsDeps } from './member-records.ts'
import { areOldFeatures } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'

/**
 * Whether an IPFS node serves strangers. A `public` one has been admitted to its cluster. Until then, it is `opened` if
 * it has been known as private, and else `new`. These names are stored and sent to other peers.
 */
const NODE_KINDS = ['opened', 'public', 'new', 'private'] as const
export type NodeKind = (typeof NODE_KINDS)[number]

/** A starting peer does not know what its node has been, so it tells no `opened`. */
export type ToldKind = Exclude<NodeKind, 'opened'>

const featureOf = (kind: ToldKind): string => `${kind}-node`

/**
 * A peer lists its kind among its features, which it tells anyone, even before it has joined a cluster. Release 2.0.0
 * does not know `new`.
 */
export const featuresOfNode = (kind: ToldKind): readonly string[] =>
  kind === 'new' ? [featureOf('new'), featureOf('public')] : [featureOf(kind)]

export const wasPrivate = (kind: NodeKind | undefined): boolean => kind === 'private' || kind === 'opened'

type Remote = Pick<RemotePeers, 'features' | 'recordedNode'>

/** A Go peer does not tell, and counts as public. Throws OLD_RELEASE. */
export async function queryNode(remote: Remote, peer: PeerId, options?: AbortOptions): Promise<ToldKind> {
  const features = await ifSupported(remote.features(peer, options))
  // A release before 2.0.0 lists no kind. If it were recorded as public, a private cluster would admit public nodes.
  if (features !== undefined && areOldFeatures(features)) throw new ClusterError('OLD_RELEASE', { peers: [peer] })
  return (['new', 'public', 'private'] as const).find((kind) => features?.includes(featureOf(kind))) ?? 'public'
}

/** Records which members have an IPFS node that serves strangers. */
export function memberNodes({ remote, ...deps }: MemberRecordsDeps & { readonly remote: Remote }) {
  const nodes: MemberRecords<NodeKind> = new MemberRecords<NodeKind>(deps, {
    subject: 'kind of IPFS node',
    file: 'peer-nodes.json',
    answers: NODE_KINDS,
    async ask(peer, options) {
      const kind = await queryNode(remote, peer, options)
      if (kind !== 'new') return kind
      // A public member also tells `new` while it restarts, or after it has lost its disk.
      const known = nodes.recorded(peer)
      return wasPrivate(known) ? 'opened' : (known ?? 'new')
    },
    isProvisional: (kind) => kind === 'new' || kind === 'opened',
    askAbout: (other, peer, options) => remote.recordedNode(other, peer, options),
  })
  return nodes
}
