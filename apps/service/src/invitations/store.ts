import { timingSafeEqual } from 'node:crypto'
import { type Clock, ClusterError, type Invitation, type PeerId } from '@cluster/interface'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import { expired, hashOf, idOf } from './token.ts'

/** How long an invitation stays after its expiry, so that operators can see who has used it. */
const RETENTION_MS = 24 * 3_600_000
export const INVITATIONS_MAX = 1_000

const record = z.object({
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  /** Names the cluster and the secret for which the invitation was created. It is void once either has changed. */
  scope: z.string(),
  expiresAt: z.int(),
  uses: z.int(),
  usedBy: z.array(z.string()),
  isRevoked: z.boolean(),
})
type Stored = z.infer<typeof record>
const content = z.object({ format: z.literal(1), invitations: z.array(record) })

export interface StoreDeps {
  readonly file: string
  readonly self: PeerId
  readonly clock: Pick<Clock, 'now'>
  readonly scope: () => string
}

const refused = (reason: 'unknown' | 'revoked' | 'used', why: string) =>
  new ClusterError('TOKEN_REFUSED', { reason, why })

/** The invitations of one peer. Changes run one at a time, and are on disk before they are reported. */
export class InvitationStore {
  readonly #deps: StoreDeps
  #records: readonly Stored[]
  #lastChange: Promise<unknown> = Promise.resolve()

  private constructor(deps: StoreDeps, records: readonly Stored[]) {
    this.#deps = deps
    this.#records = records
  }

  /** If the file is corrupt, calls `onDamage` and starts empty, which voids all earlier tokens. */
  static async open(deps: StoreDeps, onDamage: (err: unknown) => void): Promise<InvitationStore> {
    const stored = await readJson(deps.file, content).catch(onDamage)
    return new InvitationStore(deps, stored?.invitations ?? [])
  }

  has(id: string): boolean {
    return this.#find(id) !== undefined
  }

  list(): readonly Invitation[] {
    return this.#retained().map((each) => this.#shown(each))
  }

  add(token: string, { expiresAt, uses }: Pick<Invitation, 'expiresAt' | 'uses'>): Promise<Invitation> {
    return this.#inTurn(() => {
      const added = { hash: hashOf(token), scope: this.#deps.scope(), expiresAt, uses, usedBy: [], isRevoked: false }
      const records = this.#retained()
      if (records.length < INVITATIONS_MAX) return this.#save(added, records)
      const closed = records.findIndex((each) => this.#stateOf(each) !== 'open')
      if (closed < 0) throw new ClusterError('BUSY', { queue: 'invitation', limit: INVITATIONS_MAX })
      return this.#save(added, records.toSpliced(closed, 1))
    })
  }

  revoke(id: string): Promise<Invitation | undefined> {
    return this.#inTurn(async () => {
      const found = this.#find(id)
      return found && this.#save({ ...found, isRevoked: true })
    })
  }

  /** Throws TOKEN_REFUSED unless `peer` may use the token. */
  check(token: string, peer: PeerId): Invitation {
    return this.#shown(this.#usable(token, peer))
  }

  /** Records that `peer` has used the token. A peer may repeat this, since its `init` may have been interrupted. */
  redeem(token: string, peer: PeerId): Promise<Invitation> {
    return this.#inTurn(() => {
      const found = this.#usable(token, peer)
      return this.#save({ ...found, usedBy: [...new Set([...found.usedBy, peer])] })
    })
  }

  /** Resolves when no change is being written. */
  async settled(): Promise<void> {
    await this.#lastChange
  }

  #usable(token: string, peer: PeerId): Stored {
    const hash = hashOf(token)
    const found = this.#find(idOf(hash))
    if (found === undefined || !timingSafeEqual(Buffer.from(found.hash), Buffer.from(hash)))
      throw refused('unknown', 'the inviting peer did not create it')
    if (found.isRevoked) throw refused('revoked', 'it was revoked')
    if (found.scope !== this.#deps.scope())
      throw refused('revoked', 'the cluster or its secret has changed since it was created')
    if (found.usedBy.length >= found.uses && !found.usedBy.includes(peer))
      throw refused('used', `it has already been used by ${found.uses === 1 ? found.usedBy[0] : `${found.uses} peers`}`)
    if (this.#deps.clock.now() >= found.expiresAt) throw expired(found.expiresAt)
    return found
  }

  #stateOf({ isRevoked, scope, usedBy, uses, expiresAt }: Stored): Invitation['state'] {
    if (isRevoked || scope !== this.#deps.scope()) return 'revoked'
    if (usedBy.length >= uses) return 'used'
    return this.#deps.clock.now() >= expiresAt ? 'expired' : 'open'
  }

  #shown(stored: Stored): Invitation {
    const { hash, expiresAt, uses, usedBy } = stored
    return { id: idOf(hash), peer: this.#deps.self, state: this.#stateOf(stored), expiresAt, uses, usedBy }
  }

  #retained(): readonly Stored[] {
    const now = this.#deps.clock.now()
    return this.#records.filter(({ expiresAt }) => now < expiresAt + RETENTION_MS)
  }

  #find(id: string): Stored | undefined {
    return this.#retained().find(({ hash }) => idOf(hash) === id)
  }

  async #save(changed: Stored, records = this.#retained()): Promise<Invitation> {
    const { file } = this.#deps
    const invitations = [...records.filter(({ hash }) => hash !== changed.hash), changed]
    const text = JSON.stringify({ format: 1, invitations } satisfies z.infer<typeof content>)
    await onDisk(file, () => writeDurably(file, `${text}\n`))
    this.#records = invitations
    return this.#shown(changed)
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change)
    // The caller gets the error; the next change only waits.
    this.#lastChange = result.catch(() => undefined)
    return result
  }
}
