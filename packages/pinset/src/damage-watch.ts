import { type Clock, ClusterError } from '@cluster/interface'
import type { Level, StateStores } from './stores.ts'

/** How long the files count as intact after a check. With a million pins, a check takes 0.2 s. */
const TRUSTED_MS = 60_000

/**
 * Verifies the pinset's files before a full scan. If a corrupt file hid some pins, their content would be unpinned, and
 * a snapshot would spread the loss to other peers. Once corruption is found, all reads fail.
 */
export class DamageWatch {
  readonly #stores: StateStores
  readonly #clock: Clock
  #onDamage: (err: ClusterError) => void = () => undefined
  #damage: ClusterError | undefined
  #verifiedAt: number
  #check: Promise<void> | undefined

  /** The files count as verified at construction, because opening the store has just verified them. */
  constructor(stores: StateStores, clock: Clock) {
    this.#stores = stores
    this.#clock = clock
    this.#verifiedAt = clock.monotonic()
  }

  /** Sets the listener for corruption. It is called immediately if corruption has already been found. */
  onDamage(listener: (err: ClusterError) => void): void {
    this.#onDamage = listener
    if (this.#damage !== undefined) listener(this.#damage)
  }

  /** Throws DATA_DAMAGED if corruption has been found. */
  throwIfDamaged(): void {
    if (this.#damage !== undefined) throw this.#damage
  }

  /** Verifies the store's checksums, unless they were verified within the last `trustedMs`. Throws DATA_DAMAGED. */
  async verifyIntact(level: Level, trustedMs = TRUSTED_MS): Promise<void> {
    this.throwIfDamaged()
    if (this.#clock.monotonic() - this.#verifiedAt < trustedMs) return
    this.#check ??= this.#verify(level).finally(() => {
      this.#check = undefined
    })
    await this.#check
  }

  async #verify(level: Level): Promise<void> {
    const why = await this.#stores.damageIn?.(level)
    this.#verifiedAt = this.#clock.monotonic()
    if (why === undefined) return
    this.#damage = new ClusterError('DATA_DAMAGED', { file: 'the pin state', offset: 0, why })
    this.#onDamage(this.#damage)
    throw this.#damage
  }
}
