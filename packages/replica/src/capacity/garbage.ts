/**
 * Decides when a peer collects garbage for lack of room. `Reclaimer` runs the collections.
 *
 * Invariant: a collection also deletes the unpinned blocks of users, so being full is no reason for one. The peer must
 * have refused something for lack of space, or have left garbage itself.
 */
export class Garbage {
  readonly #isEnabled: () => boolean
  /** True at the start, since nothing records what the previous run has left. */
  #mayExist = true
  /** Never reset, since a lease can keep such blocks through a collection. */
  #hasAbandoned = false
  #isWanted = false
  #isUrgent = false
  #state: 'idle' | 'collecting' | 'failed' = 'idle'
  #onWanted = () => {}

  constructor(isEnabled: () => boolean) {
    this.#isEnabled = isEnabled
  }

  get isWanted(): boolean {
    return this.#isWanted
  }

  /** Whether the wanted collection is certain to bring room, so that no pause should delay it. */
  get isUrgent(): boolean {
    return this.#isUrgent
  }

  /** Whether a collection is running or about to, so that waiting may bring room. */
  get isBeingFreed(): boolean {
    return this.#state === 'collecting' || (this.#isWanted && this.#state === 'idle')
  }

  onWanted(listener: () => void): void {
    this.#onWanted = listener
  }

  /** Call this when blocks may have been left without a pin. */
  mayExist(): void {
    this.#mayExist = true
  }

  /** Call this when the peer has given up blocks: after an unpin, or when an upload or a pin has failed. */
  abandoned(): void {
    this.#hasAbandoned = true
    this.mayExist()
  }

  /** Call this while the peer is full. It then refuses through its metrics, so few requests reach it. */
  full(): void {
    if (this.#hasAbandoned) this.roomNeeded()
  }

  /** Call this when the peer lacks the room for something. */
  roomNeeded(): void {
    if (this.#isWanted || !this.#mayExist || !this.#isEnabled()) return
    this.#isWanted = true
    this.#onWanted()
  }

  /** Call this when an upload has used up the room and was refused. Others may be waiting for that room. */
  overflowed(): void {
    if (!this.#isEnabled()) return
    this.#isWanted = true
    this.#isUrgent = true
    this.#onWanted()
  }

  /** Runs a collection. If that fails, another one is wanted. */
  async collect<T>(run: () => Promise<T>): Promise<T> {
    this.#mayExist = false
    this.#isWanted = false
    this.#isUrgent = false
    this.#state = 'collecting'
    try {
      const result = await run()
      this.#state = 'idle'
      return result
    } catch (err) {
      this.#isWanted = true
      this.#state = 'failed'
      throw err
    }
  }
}
