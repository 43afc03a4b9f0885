import type { Invitation, InvitationList, InviteOptions, NewInvitation } from '@cluster/interface'
import type { CallOptions, Exchange } from './exchange.ts'
import { queryText } from './to-query.ts'

/** Join tokens for new peers. Go peers and earlier releases respond with 404. */
export interface InvitationCalls {
  /**
   * Creates an invitation on the contacted peer. Whoever has its token can obtain the cluster secret. An API without
   * users accepts this call only from its own machine.
   */
  invite(options?: InviteOptions & CallOptions): Promise<NewInvitation>
  /** Lists the invitations of all members. */
  invitations(options?: CallOptions): Promise<InvitationList>
  /** Revokes an invitation of any member. Fails if that member is unreachable. */
  revokeInvitation(id: string, options?: CallOptions): Promise<Invitation>
}

export const invitationCalls = (exchange: Exchange): InvitationCalls => ({
  invite: ({ ttlMs, uses, addresses, signal } = {}) =>
    exchange.one('invite', {
      signal,
      query: queryText([
        ['ttl', ttlMs === undefined ? undefined : `${ttlMs}ms`],
        ['uses', uses],
        ['addresses', addresses?.join(',')],
      ]),
    }),
  invitations: (o) => exchange.one('invitations', o),
  revokeInvitation: (id, o) => exchange.one('revokeInvitation', { ...o, params: { id } }),
})
