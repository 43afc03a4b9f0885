import { type JoinListener, type JoinRequest, secretFingerprint } from '@cluster/host'
import {
  badRequest,
  type ChangeOptions,
  type Clock,
  ClusterError,
  errorText,
  formatGoDuration,
  type Invitation,
  type InviteOptions,
  isClusterError,
  type LocalInvitations,
  type Logger,
  type MultiaddrText,
  type NewInvitation,
  type PeerId,
} from '@cluster/interface'
import { normalizeMultiaddr } from '@cluster/interface/settings'
import { withoutLoopback } from '@cluster/peerstore'
import type { ServiceConfig } from '../config/schema.ts'
import { decodeMessage, encodeMessage, type JoinReply, joinRequest, type Offer } from './messages.ts'
import { offeredSettings } from './settings.ts'
import { InvitationStore } from './store.ts'
import { ADDRESSES_MAX, createToken, hashOf, idOf, isTcpAddress } from './token.ts'

const TTL_MS = 15 * 60_000
const TTL_MAX_MS = 7 * 24 * 3_600_000
const USES_MAX = 1_000
/** How many other members a new peer is told about. */
const MEMBERS_MAX = 4

export interface InviterDeps {
  readonly self: PeerId
  readonly secret: Uint8Array | undefined
  /** The peer's access time. */
  readonly clock: Pick<Clock, 'now'>
  readonly logger: Logger
}

/** What the inviter needs to know about its running peer. */
export interface InvitingPeer {
  cluster(): string | undefined
  /** Throws unless the peer is a member in good standing. */
  assertMember(): void
  members(): readonly PeerId[]
  /** The addresses of a member, which may be this peer. */
  addressesOf(member: PeerId): readonly MultiaddrText[]
  isReachable(member: PeerId): Promise<boolean>
  /** Whether a new peer must have an IPFS node that serves no strangers. */
  isPrivate(): Promise<boolean>
  /** Lets a peer join even if the secret alone no longer admits it. */
  admit(joiner: PeerId): Promise<void>
  /** Whether an administrator has removed a peer, which may not return without a new invitation. */
  isLockedOut(peer: PeerId): Promise<boolean>
  config(): ServiceConfig
}

/** The refusal of a joining peer whose ID is in use. */
const identityInUse = (peer: PeerId) =>
  new ClusterError('TOKEN_REFUSED', {
    reason: 'used',
    why: `this peer has the ID of a running member, ${peer}. If this machine is a copy, first run \`ipfs-cluster-service reset\` on it`,
  })

const spentByRemoval = (peer: PeerId) =>
  new ClusterError('TOKEN_REFUSED', { reason: 'used', why: `it was used by ${peer}, which has since been removed` })

/** Creates join tokens, and exchanges them for the cluster secret (docs/internals/join-tokens.md). */
export class Inviter implements LocalInvitations, JoinListener {
  readonly #deps: InviterDeps
  #opened: { readonly store: InvitationStore; readonly peer: InvitingPeer } | undefined

  constructor(deps: InviterDeps) {
    this.#deps = deps
  }

  /** Until this has resolved, calls throw STARTING. */
  async open(file: string, peer: InvitingPeer): Promise<void> {
    const { self, secret, clock, logger } = this.#deps
    const fingerprint = secret && secretFingerprint(secret)
    const store = await InvitationStore.open(
      { file, self, clock, scope: () => `${peer.cluster() ?? ''}/${fingerprint}` },
      (err) => logger.warn('cannot read the invitations, so their tokens are void', { err }),
    )
    this.#opened = { store, peer }
  }

  async close(): Promise<void> {
    const store = this.#opened?.store
    this.#opened = undefined
    await store?.settled()
  }

  async create(options: InviteOptions & ChangeOptions): Promise<NewInvitation> {
    const { self, clock, logger } = this.#deps
    const { store, peer } = this.#running()
    const { ttlMs = TTL_MS, uses = 1, by } = options
    if (!(ttlMs > 0 && ttlMs <= TTL_MAX_MS))
      throw badRequest(`ttl must be more than 0s and at most 168h, not ${formatGoDuration(ttlMs)}`)
    if (!Number.isInteger(uses) || uses < 1 || uses > USES_MAX)
      throw badRequest(`uses must be a number from 1 to ${USES_MAX}, not ${uses}`)
    this.#secret()
    peer.assertMember()
    const addresses = this.#addresses(options.addresses ?? [])
    const expiresAt = Math.ceil(clock.now() + ttlMs)
    const token = createToken({ peer: self, cluster: peer.cluster(), expiresAt, addresses })
    const invitation = await store.add(token, { expiresAt, uses })
    const expires = new Date(expiresAt).toISOString()
    logger.info('invitation created', { id: invitation.id, uses, expires, user: by?.user, from: by?.address })
    return { ...invitation, token, addresses }
  }

  async list(): Promise<readonly Invitation[]> {
    return this.#running().store.list()
  }

  async revoke(id: string, { by }: ChangeOptions): Promise<Invitation | undefined> {
    const revoked = await this.#running().store.revoke(id)
    if (revoked !== undefined) this.#deps.logger.info('invitation revoked', { id, user: by?.user, from: by?.address })
    return revoked
  }

  has(id: string): boolean | undefined {
    return this.#opened?.store.has(id)
  }

  async answer(request: JoinRequest): Promise<Uint8Array> {
    return encodeMessage(await this.#reply(request))
  }

  async #reply({ peer: joiner, address, message }: JoinRequest): Promise<JoinReply> {
    const { logger } = this.#deps
    const request = decodeMessage(joinRequest, message)
    if (request === undefined) return { failed: 'the request is malformed' }
    const fields = { id: idOf(hashOf(request.token)), peer: joiner, from: address }
    try {
      const { store, peer } = this.#running()
      const { usedBy } = store.check(request.token, joiner)
      const isRepeated = usedBy.includes(joiner)
      peer.assertMember()
      // A removed machine still has its token, with which it could return, also under a new identity.
      for (const user of usedBy) if (await peer.isLockedOut(user)) throw spentByRemoval(user)
      if (joiner === this.#deps.self || (peer.members().includes(joiner) && (await peer.isReachable(joiner))))
        throw identityInUse(joiner)
      const offer = { ...this.#offer(peer, joiner), ...(await offeredSettings(peer.config(), request)), isRepeated }
      const isMember = peer.members().includes(joiner)
      if (!request.redeems) return { offer: { ...offer, isMember, isPrivate: !isMember && (await peer.isPrivate()) } }
      await store.redeem(request.token, joiner)
      await peer.admit(joiner)
      logger.info('invitation used: sending the cluster secret to a new peer', fields)
      return { offer: { ...offer, secret: this.#secret().toHex() } }
    } catch (err) {
      logger.warn('cannot accept a join token', { ...fields, why: errorText(err) })
      return isClusterError(err, 'TOKEN_REFUSED') ? { refused: err.data } : { failed: errorText(err) }
    }
  }

  #offer(peer: InvitingPeer, joiner: PeerId): Pick<Offer, 'fingerprint' | 'members' | 'ipfs'> {
    const others = peer.members().filter((id) => id !== this.#deps.self && id !== joiner)
    return {
      fingerprint: secretFingerprint(this.#secret()),
      members: others.slice(0, MEMBERS_MAX).flatMap((id) => peer.addressesOf(id).slice(0, ADDRESSES_MAX)),
      ipfs: peer.config().ipfs_connector.embedded ? 'embedded' : 'kubo',
    }
  }

  #addresses(given: readonly MultiaddrText[]): readonly MultiaddrText[] {
    const { self } = this.#deps
    const bare = (address: MultiaddrText) => address.replace(`/p2p/${self}`, '')
    if (given.length > ADDRESSES_MAX) throw badRequest(`a token holds at most ${ADDRESSES_MAX} addresses`)
    if (given.length > 0) return given.map((address) => tcpAddressOf(bare(address)))
    const own = withoutLoopback(this.#running().peer.addressesOf(self).map(bare).filter(isTcpAddress))
    if (own.length === 0) throw badRequest('this peer announces no TCP address: pass one with --address')
    return own.slice(0, ADDRESSES_MAX)
  }

  #secret(): Uint8Array {
    const { secret } = this.#deps
    if (secret !== undefined) return secret
    throw badRequest('this cluster has no secret, so a peer needs no token: join with `daemon --bootstrap ADDRESS`')
  }

  #running() {
    if (this.#opened === undefined) throw new ClusterError('STARTING', {})
    return this.#opened
  }
}

function tcpAddressOf(text: string): MultiaddrText {
  try {
    const address = normalizeMultiaddr(text)
    if (isTcpAddress(address)) return address
    throw new Error('it is not a TCP address of this peer')
  } catch (err) {
    throw badRequest(`address ${JSON.stringify(text)}: ${errorText(err)}. Write it as /ip4/192.0.2.1/tcp/9096`)
  }
}
