import { ClusterError, type Invitation, type PeerId } from '@cluster/interface'
import { amongMembers } from '@cluster/peer-kit/harness'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { InvitationService } from '../../src/membership/peers/invitations.ts'

const INVITATION: Invitation = { id: 'a1', peer: 'inviter', state: 'open', expiresAt: 1, uses: 1, usedBy: [] }

async function invitations(peer: PeerId): Promise<readonly Invitation[]> {
  if (peer === 'go') throw new ClusterError('RPC_FAILED', { why: "rpc: can't find method Invitations" })
  if (peer === 'down') throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
  return peer === 'silent' ? new Promise(() => {}) : [INVITATION]
}

const serviceAmong = (others: readonly PeerId[], followerMode = false) =>
  new InvitationService({
    self: 'self',
    clock: new VirtualClock(),
    host: {},
    policy: { ...amongMembers(() => ['self', ...others]), mayWrite: !followerMode },
    consensus: { divergence: () => undefined },
    peerSet: { storagePeers: () => ['self', ...others] },
    remote: {
      invitations,
      revokeInvitation: async (peer, id) => (await invitations(peer)).find((each) => each.id === id),
    },
  })

it('a Go peer has no invitations, whereas an unreachable peer may have some', async () => {
  const service = serviceAmong(['go', 'down', 'inviter'])
  expect(await service.invitations()).toEqual({ invitations: [INVITATION], unreachable: ['down'] })
  await expect(service.revokeInvitation('b2')).rejects.toMatchObject({
    code: 'REVOCATION_UNCONFIRMED',
    data: { peers: ['down'] },
  })
  await expect(serviceAmong(['go', 'inviter']).revokeInvitation('b2')).rejects.toMatchObject({
    code: 'INVITATION_NOT_FOUND',
  })
})

it('a revocation waits only for the peer that has the invitation', async () => {
  expect(await serviceAmong(['silent', 'inviter']).revokeInvitation('a1')).toEqual(INVITATION)
})

it('a peer in follower mode invites nobody', async () => {
  await expect(serviceAmong([], true).invite()).rejects.toMatchObject({ code: 'FOLLOWER_MODE' })
})
