import { isIdentity } from '@cluster/interface/forms'
import { type BlockKey, keyOf } from '../../dag/block-key.ts'
import type { Repo } from '../repo.ts'
import { MESSAGE_BYTES, type Message, type Want } from './message.ts'
import type { Send } from './streams.ts'

/** How many wants of a node are remembered. The oldest make room, because Helia never cancels one. */
export const WANTS_MAX = 4_096
/** How many blocks are read together. No more than these are in memory for a node, however slowly it takes them. */
const READ_AT_ONCE = 16
/** Bytes of blocks that share a message. They are few, since no block can be used before its whole message is there. */
const SHARED_BYTES = 64 * 1024
/** A larger block does not fit into a message together with its CID and other answers. */
const BLOCK_BYTES = MESSAGE_BYTES - 8 * 1024

export interface GiverOptions {
  repo: Pick<Repo, 'has' | 'get'>
  send: Send
  /** Called when the node gets a block, or learns that it can get one here. */
  onGive: () => void
  onError: (err: unknown) => void
}

interface Answer {
  key: BlockKey
  want: Want
  has: boolean
  data?: Uint8Array
}

/** Answers the wants of one other node. */
export class Giver {
  readonly #options: GiverOptions
  /** A want stays until it is cancelled or its answer is sent. */
  readonly #wants = new Map<BlockKey, Want>()
  /** The wants for which the repository is to be looked at. The others wait for their block. */
  readonly #due = new Map<BlockKey, Want>()
  #isAnswering = false

  constructor(options: GiverOptions) {
    this.#options = options
  }

  receive({ wants, isFull }: Pick<Message, 'wants' | 'isFull'>): void {
    if (isFull) this.forgetAll()
    for (const want of wants) {
      const key = keyOf(want.cid)
      if (want.kind === 'cancel') this.#forget(key)
      else this.#remember(key, want)
    }
    void this.#answerAll()
  }

  /** Call this when a block was stored. */
  offer(key: BlockKey): void {
    const want = this.#wants.get(key)
    if (want === undefined) return
    this.#due.set(key, want)
    void this.#answerAll()
  }

  forgetAll(): void {
    this.#wants.clear()
    this.#due.clear()
  }

  #remember(key: BlockKey, want: Want): void {
    // Kubo goes on asking all nodes who has a block, also the one from which it wants the block itself.
    const latest: Want = this.#wants.get(key)?.kind === 'block' ? { ...want, kind: 'block' } : want
    this.#wants.set(key, latest)
    this.#due.set(key, latest)
    if (this.#wants.size <= WANTS_MAX) return
    const [oldest = key] = this.#wants.keys()
    this.#forget(oldest)
  }

  #forget(key: BlockKey): void {
    this.#wants.delete(key)
    this.#due.delete(key)
  }

  async #answerAll(): Promise<void> {
    if (this.#isAnswering) return
    this.#isAnswering = true
    while (this.#due.size > 0) {
      const next = [...this.#due.entries().take(READ_AT_ONCE)]
      for (const [key] of next) this.#due.delete(key)
      const answers = await Promise.all(
        next.map(async ([key, want]) => ({ key, want, ...(await this.#find(key, want)) })),
      )
      for (const some of byMessage(answers)) await this.#send(some)
    }
    this.#isAnswering = false
  }

  async #find(key: BlockKey, { cid, kind }: Want): Promise<Pick<Answer, 'has' | 'data'>> {
    if (isIdentity(cid)) return { has: true, data: cid.multihash.digest }
    const { repo, onError } = this.#options
    try {
      if (kind === 'have') return { has: await repo.has(key) }
      const data = await repo.get(key)
      if (data !== undefined && data.length <= BLOCK_BYTES) return { has: true, data }
    } catch (err) {
      onError(err)
    }
    return { has: false }
  }

  async #send(found: readonly Answer[]): Promise<void> {
    const isWanted = ({ key, want }: Answer) => this.#wants.get(key)?.kind === want.kind
    const answers = found.filter((answer) => isWanted(answer) && (answer.has || answer.want.sendDontHave))
    if (answers.length === 0) return
    if (answers.some(({ has }) => has)) this.#options.onGive()
    await this.#options.send({
      blocks: answers.flatMap(({ want: { cid }, data }) => (data === undefined ? [] : { cid, data })),
      presences: answers.flatMap(({ want: { cid }, data, has }) => (data === undefined ? { cid, has } : [])),
    })
    // This also ends wants that were repeated meanwhile. On a slow line further copies would delay all other blocks.
    for (const answer of answers) if (answer.has && isWanted(answer)) this.#forget(answer.key)
  }
}

function* byMessage(answers: readonly Answer[]): Generator<Answer[]> {
  const some: Answer[] = []
  let bytes = 0
  for (const answer of answers) {
    const size = answer.data?.length ?? 0
    if (bytes + size > SHARED_BYTES) {
      yield some.splice(0)
      bytes = 0
    }
    some.push(answer)
    bytes += size
  }
  yield some
}
