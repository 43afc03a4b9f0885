import type { Message, RaftInput, RaftOutput, Request, Response } from '../core/types.ts'

interface Open {
  readonly originalId: number
  resolve(response: Response | undefined): void
}

/**
 * Inbound requests awaiting the core's response. Each gets a new local ID, since the IDs chosen by different senders
 * may collide.
 */
export class OpenRequests {
  readonly #open = new Map<number, Open>()
  #nextId = 1

  get size(): number {
    return this.#open.size
  }

  /**
   * Registers an inbound request under a new local ID. `answer` resolves to the core's response, or to undefined if the
   * request is dropped.
   */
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

  /** Completes a request without a response. */
  drop(id: number): void {
    this.#open.get(id)?.resolve(undefined)
    this.#open.delete(id)
  }

  /** Drops the requests that the core ignored, such as malformed ones, so that their senders do not keep waiting. */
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

export const isRequest = (message: Message): message is Request => REQUEST_TYPES.has(message.type)

/** The IDs of the requests that a core output responds to, either immediately or after its disk write. */
const answeredBy = ({ messages, messagesAfterPersist }: RaftOutput): ReadonlySet<number> =>
  new Set([...messages, ...messagesAfterPersist].filter((message) => !isRequest(message)).map(({ id }) => id))
