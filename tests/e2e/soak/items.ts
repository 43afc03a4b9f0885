import type { Content } from '../src/contents.ts'
import { type Answer, PossibleStates } from './possible-states.ts'
import type { Site, UserPin } from './site.ts'

/**
 * Special values for the time until which a CID is pinned, which is normally in wall-clock milliseconds. `ALWAYS` means
 * pinned forever, and `GONE` means not pinned.
 */
export const ALWAYS = Number.POSITIVE_INFINITY
export const GONE = 0
/** A pin that expires within this time may or may not exist. */
const SOON_MS = 20_000

/** The model of one CID that is added, pinned and unpinned. */
export class Item {
  readonly content: Content
  cid: string | undefined
  /** The wall-clock time until which the cluster keeps this CID pinned: a timestamp, `ALWAYS` or `GONE`. */
  readonly pin = new PossibleStates<number>(GONE)
  /** True if the CID has not been unpinned since its content was last added successfully or verified. */
  isSolid = false
  /** While this is true, other requests must not change the item. */
  isReserved = false
  /** Whether it is pinned as a version of a name, which an unpin of its CID does not remove. */
  isVersion = false
  /** Whether a newer version may release it at any time, even while the cluster is idle. */
  mayBeReleased = false
  readonly history: string[] = []
  readonly #users = new Map<Site, PossibleStates<UserPin>>()

  constructor(content: Content, cid: string | undefined) {
    this.content = content
    this.cid = cid
  }

  get mustBePinned(): boolean {
    return this.pin.possible.every((until) => until > Date.now() + SOON_MS)
  }

  get mayBePinned(): boolean {
    return this.pin.possible.some((until) => until > Date.now())
  }

  /** Whether the content certainly exists on an IPFS node. */
  get isSomewhere(): boolean {
    return this.isSolid || [...this.#users.values()].some(({ possible }) => isOnly(possible, 'recursive'))
  }

  userPin(site: Site): PossibleStates<UserPin> {
    const states = this.#users.get(site) ?? new PossibleStates<UserPin>('none')
    this.#users.set(site, states)
    return states
  }

  get userPins(): Iterable<readonly [Site, PossibleStates<UserPin>]> {
    return this.#users
  }

  /**
   * Records a request to the cluster. If the request succeeds, the item is pinned until one of the times in `untils`.
   */
  async change(what: string, untils: readonly number[], isAdd: boolean, answer: Promise<Answer>): Promise<void> {
    if (untils.includes(GONE) || !this.mustBePinned) this.isSolid = false
    await this.#change(this.pin, what, untils, answer)
    if (isAdd && (await answer) === 'done' && this.mustBePinned) this.isSolid = true
  }

  /** Records a user's command to this site's Kubo. */
  changeUserPin(site: Site, what: string, becomes: UserPin, answer: Promise<Answer>): Promise<void> {
    return this.#change(this.userPin(site), what, [becomes], answer)
  }

  note(what: string): void {
    this.history.push(`${new Date().toISOString().slice(11, 23)} ${what}`)
  }

  async #change<T>(
    states: PossibleStates<T>,
    what: string,
    outcomes: readonly T[],
    answer: Promise<Answer>,
  ): Promise<void> {
    const change = states.begin(...outcomes)
    this.note(what)
    const how = await answer
    change.end(how)
    this.note(`${what}: ${how}`)
  }
}

export const isOnly = <T>(possible: readonly T[], value: T): boolean => possible.every((one) => one === value)
