import type { Message, RaftInput, RaftOutput, Request, Response } from '../core/types.ts'

interface Open {
  readonly originalId: number
  resolve(response: Response | undefined): void
}

/**
 * Requests of other nodes that wait for the answer of the core. Each gets a new id for the core, since the senders have
 * chosen theirs independently of each other.
 */
export class OpenRequests {
  readonly #open = new Map<number, Open>()
  #nextId = 1

  get size(): number {
    return this.#open.size
  }

  /** The answer is undefined if there will be none. */
  add(request: Request): { readonly request: Request; readonly answer: Promise<Response | undefined> } {
    const id = this.#nextId++
    const { promise, resolve } = Promise.withResolvers<Response | undefined>()
    this.#open.set(id, { originalId: request.id, resolve })
    return { request: { ...request, id }, answer: promise }
  }

  answer(response: Response): void {
    const open = this.#open.get(response.id)
    if (!open) return
    this.#open.delete(response.id)
    open.resolve({ ...response, id: open.originalId })
  }

  /** The core does not answer it. */
  drop(id: number): void {
    this.#open.get(id)?.resolve(undefined)
    this.#open.delete(id)
  }

  /** The core gives no answer to some requests, as to malformed ones. Their senders must not wait for it. */
  dropUnanswered(inputs: readonly RaftInput[], output: RaftOutput | undefined): void {
    let answered: ReadonlySet<number> | undefined
    for (const input of inputs) {
      if (input.type !== 'message' || !isRequest(input.message)) continue
      answered ??= output && answeredBy(output)
      if (!answered?.has(input.message.id)) this.drop(input.message.id)
    }
  }

  end(): void {
    for (const id of [...this.#open.keys()]) this.drop(id)
  }
}

const REQUEST_TYPES: ReadonlySet<Message['type']> = new Set<Request['type']>([
  'append',
  'heartbeat',
  'vote',
  'pre-vote',
  'snapshot',
  'timeout-now',
])

/** Whether the message wants an answer. */
export const isRequest = (message: Message): message is Request => REQUEST_TYPES.has(message.type)

/** The ids of the requests that an output answers, at once or after a write. */
const answeredBy = ({ messages, messagesAfterPersist }: RaftOutput): ReadonlySet<number> =>
  new Set([...messages, ...messagesAfterPersist].filter((message) => !isRequest(message)).map(({ id }) => id))
