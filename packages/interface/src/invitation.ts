import type { MultiaddrText, PeerId } from './pin.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/** Lets new peers fetch the cluster secret with a join token (docs/internals/join-tokens.md). */
export interface Invitation {
  /** Identifies the invitation in lists and logs. It is not secret. */
  readonly id: string
  /** The peer that created the invitation. Only that peer stores it and accepts its token. */
  readonly peer: PeerId
  readonly state: 'open' | 'used' | 'revoked' | 'expired'
  /** In milliseconds since the Unix epoch. */
  readonly expiresAt: number
  /** How many peers may use the token. */
  readonly uses: number
  /** The peers that have used it. */
  readonly usedBy: readonly PeerId[]
}

export interface NewInvitation extends Invitation {
  /** The argument of `ipfs-cluster-service init --join`. It is not stored, so it cannot be shown again. */
  readonly token: string
  /** The addresses in the token. */
  readonly addresses: readonly MultiaddrText[]
}

export interface InviteOptions {
  /** Default: 15 minutes. At most 7 days. */
  readonly ttlMs?: number | undefined
  /** How many peers may use the token. Default: 1. At most 1,000. */
  readonly uses?: number | undefined
  /** Where the new peer can reach the inviting peer. Default: the addresses that the inviting peer announces. */
  readonly addresses?: readonly MultiaddrText[] | undefined
}

export interface InvitationList {
  /** Sorted by expiry. An invitation is listed until a day after it has expired. */
  readonly invitations: readonly Invitation[]
  /** The members that did not answer, and whose invitations are therefore missing. */
  readonly unreachable: readonly PeerId[]
}

/** Optional for implementations. */
export interface InvitationApi {
  /** Creates an invitation on this peer. Whoever has its token can obtain the cluster secret. */
  invite?(options?: InviteOptions & ChangeOptions): Promise<NewInvitation>
  /** Lists the invitations of all members. */
  invitations?(options?: AbortOptions): Promise<InvitationList>
  /**
   * Revokes an invitation of any member, and resolves once that member has stored the revocation. Throws
   * INVITATION_NOT_FOUND, REVOCATION_UNCONFIRMED.
   */
  revokeInvitation?(id: string, options?: ChangeOptions): Promise<Invitation>
}

/** The invitations that one peer has created. */
export interface LocalInvitations {
  create(options: InviteOptions & ChangeOptions): Promise<NewInvitation>
  list(): Promise<readonly Invitation[]>
  /** Returns undefined if this peer has no such invitation. */
  revoke(id: string, options: ChangeOptions): Promise<Invitation | undefined>
}

export const isInvitationId = (text: string): boolean => /^[0-9a-f]{16}$/.test(text)
