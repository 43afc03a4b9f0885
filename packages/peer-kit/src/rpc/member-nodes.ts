import type { AbortOptions, PeerId } from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'
import { MemberRecords, type MemberRecordsDeps } from './member-records.ts'
import type { RemotePeers } from './remote-peers.ts'

/**
 * Whether an IPFS node serves strangers. A member records a public node that it has known as private as `opened`. These
 * names are stored and sent to other peers.
 */
const NODE_KINDS = ['opened', 'public', 'private'] as const
export type NodeKind = (typeof NODE_KINDS)[number]

/** A peer lists its kind among its features, which it tells anyone, even before it has joined a cluster. */
export const featureOf = (kind: NodeKind): string => `${kind}-node`

export const wasPrivate = (kind: NodeKind | undefined): boolean => kind === 'private' || kind === 'opened'

type Remote = Pick<RemotePeers, 'features' | 'overview' | 'recordedNode'>

export async function queryNode(remote: Remote, peer: PeerId, options?: AbortOptions): Promise<NodeKind> {
  const features = await ifSupported(remote.features(peer, options))
  const kind = NODE_KINDS.find((each) => features?.includes(featureOf(each)))
  if (kind !== undefined) return kind
  // Release 1.3.0 tells only its members. A peer that does not tell counts as public.
  return (await ifSupported(remote.overview(peer, options)))?.refusesStrangers ? 'private' : 'public'
}

/** Records which members have an IPFS node that serves strangers. */
export function memberNodes({ remote, ...deps }: MemberRecordsDeps & { readonly remote: Remote }) {
  const nodes: MemberRecords<NodeKind> = new MemberRecords<NodeKind>(deps, {
    subject: 'kind of IPFS node',
    file: 'peer-nodes.json',
    answers: NODE_KINDS,
    async ask(peer, options) {
      const kind = await queryNode(remote, peer, options)
      return kind === 'public' && wasPrivate(nodes.recorded(peer)) ? 'opened' : kind
    },
    askAbout: (other, peer, options) => remote.recordedNode(other, peer, options),
  })
  return nodes
}
