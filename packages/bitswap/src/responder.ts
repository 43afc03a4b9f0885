import { type BlockKey, keyOf } from '@cluster/connector-kit'
import { isIdentity } from '@cluster/runtime/forms'
import { MESSAGE_BYTES, type Message, type Want } from './message.ts'
import type { Send } from './streams.ts'

/** Maximum wants kept per remote node. The oldest are evicted, since Helia nodes never cancel their wants. */
export const WANTS_MAX = 4_096
/**
 * The number of requested blocks that are read from disk and sent at a time. This bounds the memory that is used for
 * one remote node, even if that node receives the blocks very slowly.
 */
const READ_BATCH = 16
/** The same two limits for an untrusted node. */
export const STRANGER_WANTS_MAX = 1_024
const STRANGER_READ_BATCH = 2
/** Maximum block bytes batched into one message. Kept small, since no block is usable until its message is complete. */
const BATCH_BYTES = 64 * 1024
/** Maximum block size that fits in a message along with its CID and other responses. */
const MAX_BLOCK_BYTES = MESSAGE_BYTES - 8 * 1024

/** The blocks to serve, by `keyOf(cid)`. */
export interface BlockSource {
  has(key: BlockKey): Promise<boolean>
  get(key: BlockKey): Promise<Uint8Array | undefined>
}

export interface ResponderOptions {
  repo: BlockSource
  send: Send
  servesStrangers?: boolean | (() => boolean)
  /** Called when a trusted node is sent a block, or is told that the local node has a block. */
  onServe: () => void
  onError: (err: unknown) => void
}

interface WantResponse {
  key: BlockKey
  want: Want
  has: boolean
  data?: Uint8Array
}

/** Responds to one remote node's wants. */
export class Responder {
  readonly #options: ResponderOptions
  /** A want is kept until it is cancelled or answered. */
  readonly #wants = new Map<BlockKey, Want>()
  /**
   * The wantlist entries whose blocks have not been looked up in the repository yet. For all other entries in `#wants`,
   * the lookup found nothing. Those entries are answered when their block is stored.
   */
  readonly #due = new Map<BlockKey, Want>()
  #isResponding = false
  #isTrusted = true

  constructor(options: ResponderOptions) {
    this.#options = options
  }

  receive({ wants, isFull }: Pick<Message, 'wants' | 'isFull'>): void {
    if (isFull) this.forgetAll()
    for (const want of wants) {
      const key = keyOf(want.cid)
      if (want.kind === 'cancel') this.#forget(key)
      else this.#remember(key, want)
    }
    void this.#respondToAll()
  }

  /** Call this when a block is stored, so that a pending want for it gets a response. */
  offer(key: BlockKey): void {
    const want = this.#wants.get(key)
    // Even a repeated DONT_HAVE would tell a node that is not served when the block has arrived.
    if (want === undefined || !this.#isServed) return
    this.#due.set(key, want)
    void this.#respondToAll()
  }

  /** A node that is not served hears that no block is here. Its wants are kept, and answered if it becomes trusted. */
  setTrusted(isTrusted: boolean): void {
    const wasServed = this.#isServed
    this.#isTrusted = isTrusted
    if (wasServed || !isTrusted) return
    for (const [key, want] of this.#wants) this.#due.set(key, want)
    void this.#respondToAll()
  }

  get #isServed(): boolean {
    const { servesStrangers = false } = this.#options
    return this.#isTrusted || (typeof servesStrangers === 'function' ? servesStrangers() : servesStrangers)
  }

  forgetAll(): void {
    this.#wants.clear()
    this.#due.clear()
  }

  #remember(key: BlockKey, want: Want): void {
    // Do not let a want-have replace an earlier want-block. Kubo keeps broadcasting want-haves to all nodes, including
    // the one that it asked for the block.
    const latest: Want = this.#wants.get(key)?.kind === 'block' ? { ...want, kind: 'block' } : want
    this.#wants.set(key, latest)
    this.#due.set(key, latest)
    if (this.#wants.size <= (this.#isTrusted ? WANTS_MAX : STRANGER_WANTS_MAX)) return
    const [oldest = key] = this.#wants.keys()
    this.#forget(oldest)
  }

  #forget(key: BlockKey): void {
    this.#wants.delete(key)
    this.#due.delete(key)
  }

  async #respondToAll(): Promise<void> {
    if (this.#isResponding) return
    this.#isResponding = true
    while (this.#due.size > 0) {
      const batch = this.#isServed && !this.#isTrusted ? STRANGER_READ_BATCH : READ_BATCH
      const next = [...this.#due.entries().take(batch)]
      for (const [key] of next) this.#due.delete(key)
      const responses = await Promise.all(
        next.map(async ([key, want]) => ({ key, want, ...(await this.#find(key, want)) })),
      )
      for (const some of byMessage(responses)) await this.#send(some)
    }
    this.#isResponding = false
  }

  async #find(key: BlockKey, { cid, kind }: Want): Promise<Pick<WantResponse, 'has' | 'data'>> {
    if (!this.#isServed) return { has: false }
    if (isIdentity(cid)) return { has: true, data: cid.multihash.digest }
    const { repo, onError } = this.#options
    try {
      if (kind === 'have') return { has: await repo.has(key) }
      const data = await repo.get(key)
      if (data !== undefined && data.length <= MAX_BLOCK_BYTES) return { has: true, data }
    } catch (err) {
      onError(err)
    }
    return { has: false }
  }

  async #send(found: readonly WantResponse[]): Promise<void> {
    const isWanted = ({ key, want }: WantResponse) => this.#wants.get(key)?.kind === want.kind
    const responses = found.filter((response) => isWanted(response) && (response.has || response.want.sendDontHave))
    if (responses.length === 0) return
    if (this.#isTrusted && responses.some(({ has }) => has)) this.#options.onServe()
    await this.#options.send({
      blocks: responses.flatMap(({ want: { cid }, data }) => (data === undefined ? [] : { cid, data })),
      presences: responses.flatMap(({ want: { cid }, data, has }) => (data === undefined ? { cid, has } : [])),
    })
    // Remove the wantlist entries that were answered, even if the remote node repeated them while the response was
    // being sent. Answering them again would send duplicate blocks. On a slow link, those duplicates would delay all
    // other blocks.
    for (const response of responses) if (response.has && isWanted(response)) this.#forget(response.key)
  }
}

function* byMessage(responses: readonly WantResponse[]): Generator<WantResponse[]> {
  const some: WantResponse[] = []
  let bytes = 0
  for (const response of responses) {
    const size = response.data?.length ?? 0
    if (bytes + size > BATCH_BYTES) {
      yield some.splice(0)
      bytes = 0
    }
    some.push(response)
    bytes += size
  }
  yield some
}
