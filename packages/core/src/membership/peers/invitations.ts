import {
  type AbortOptions,
  type ChangeOptions,
  type Clock,
  ClusterError,
  type Invitation,
  type InvitationList,
  type InviteOptions,
  type NewInvitation,
  type PeerId,
  type PeerSet,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { assertWritable, type WritableDeps } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import type { CallerOptions } from '@cluster/rpc'
import { callAll } from '@cluster/runtime'
import type { HostInfo } from './deps.ts'

export interface InvitationDeps extends WritableDeps {
  readonly self: PeerId
  readonly policy: Pick<ConsensusPolicy, 'mayWrite' | 'changesMembers' | 'membershipOf'>
  readonly clock: Clock
  readonly host: Pick<HostInfo, 'invitations'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly remote: Pick<RemotePeers, 'invitations' | 'revokeInvitation'>
}

/**
 * Each peer stores the invitations that it has created, so listing and revoking ask all members. Go peers lack the
 * methods, and have none.
 */
export class InvitationService {
  readonly #deps: InvitationDeps

  constructor(deps: InvitationDeps) {
    this.#deps = deps
  }

  async invite(options: InviteOptions & ChangeOptions = {}): Promise<NewInvitation> {
    const { invitations } = this.#deps.host
    assertWritable(this.#deps)
    if (!this.#deps.policy.changesMembers)
      throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'invite a peer', capability: 'membership' })
    if (invitations === undefined) throw new ClusterError('BAD_REQUEST', { why: 'only the daemon can invite peers' })
    return invitations.create(options)
  }

  async invitationsHere(): Promise<readonly Invitation[]> {
    return (await this.#deps.host.invitations?.list()) ?? []
  }

  async invitations(options: AbortOptions = {}): Promise<InvitationList> {
    const { remote, clock } = this.#deps
    const invitations = [...(await this.invitationsHere())]
    const unreachable: PeerId[] = []
    const list = (peer: PeerId, call: AbortOptions) => callOrDefault(remote, 'invitations', peer, call)
    for await (const reply of callAll(this.#others(), list, { ...options, clock })) {
      if ('value' in reply) invitations.push(...reply.value)
      else unreachable.push(reply.peer)
    }
    return { invitations: invitations.sort((a, b) => a.expiresAt - b.expiresAt), unreachable: unreachable.sort() }
  }

  async revokeInvitationHere(id: string, { from }: CallerOptions): Promise<Invitation | undefined> {
    return this.#deps.host.invitations?.revoke(id, { by: { user: undefined, address: from } })
  }

  async revokeInvitation(id: string, options: ChangeOptions = {}): Promise<Invitation> {
    const { remote, clock } = this.#deps
    const own = await this.#deps.host.invitations?.revoke(id, options)
    if (own !== undefined) return own
    const revoke = (peer: PeerId, call: AbortOptions) => callOrDefault(remote, 'revokeInvitation', peer, id, call)
    const unreachable: PeerId[] = []
    for await (const reply of callAll(this.#others(), revoke, { clock, signal: options.signal })) {
      if ('value' in reply && reply.value !== undefined) return reply.value
      if ('error' in reply) unreachable.push(reply.peer)
    }
    if (unreachable.length > 0) throw new ClusterError('REVOCATION_UNCONFIRMED', { id, peers: unreachable.sort() })
    throw new ClusterError('INVITATION_NOT_FOUND', { id })
  }

  #others(): readonly PeerId[] {
    const { self, peerSet, policy } = this.#deps
    return peerSet.storagePeers().filter((peer) => peer !== self && policy.membershipOf(peer) === 'member')
  }
}
