import type { Readable } from 'node:stream'
import { type Clock, ClusterError, formatGoDuration, type Logger } from '@cluster/interface'
import { Deadline, yieldToEventLoop } from '@cluster/runtime'
import * as z from 'zod'
import { type Answer, post } from './answer.ts'
import { burstsTo, type SendBurst } from './burst.ts'
import { Circuit } from './circuit.ts'
import { Pool } from './connections.ts'
import type { Endpoint } from './endpoint.ts'
import { JsonLines } from './json-lines.ts'

/**
 * The most connections for each kind of call, so that short calls such as `id` do not wait for pins, or for
 * questions about hundreds of CIDs. Connections are opened only when they are needed.
 */
const POOLS = { long: 512, short: 32, question: 4 }
const BURST_TIMEOUT_MS = 2_000
/** A proxy before Kubo may not take requests that are sent ahead. After a burst has failed, none is sent for so long. */
const NO_BURSTS_MS = 60_000
const PROBE_TIMEOUT_MS = 10_000
/** The most bytes of an answer that is read as a whole. A list of 100,000 swarm peers is smaller, and so is any block. */
const MAX_ANSWER = 64 * 1024 * 1024
/** After so many bytes of a list, other work gets its turn. Node reads up to 2 MiB from a socket without a pause. */
const TURN_BYTES = 16 * 1024

export interface KuboRpcOptions {
  endpoint: Endpoint
  /** The multiaddress from the configuration, for messages. */
  address: string
  authorization: string
  clock: Clock
  log: Logger
}

export interface Call {
  /** The path after `/api/v0/`, with the query. */
  path: string
  /** Ends the call. The caller may restart it, so that it limits the time without data and not the whole call. */
  deadline: Deadline
  kind: keyof typeof POOLS
  body?: { type: string; stream: Readable }
  /**
   * Kubo has only one error code. This tells by the text which errors are normal answers, such as `… is not pinned`.
   * For them the call does not throw.
   */
  isAnswer?: (message: string) => boolean
}

const kuboError = z.object({ Message: z.string() })

/** These codes come from a proxy in front of Kubo if Kubo does not answer. Kubo itself does not send them. */
const PROXY_FAILURES = new Set([502, 503, 504])

/** Calls Kubo's RPC over HTTP. It handles connections, all forms of errors, and a daemon that does not answer. */
export class KuboRpc {
  readonly #options: KuboRpcOptions
  readonly #pools: Readonly<Record<Call['kind'], Pool>>
  readonly #headers: Readonly<Record<string, string>>
  readonly #circuit: Circuit
  readonly #sendBurst: SendBurst
  readonly #closed = new AbortController()
  #noBurstsUntil = Number.NEGATIVE_INFINITY

  constructor(options: KuboRpcOptions) {
    this.#options = options
    const { clock, log, address } = options
    this.#pools = {
      short: new Pool(options.endpoint, POOLS.short, this.#closed.signal),
      long: new Pool(options.endpoint, POOLS.long, this.#closed.signal),
      question: new Pool(options.endpoint, POOLS.question, this.#closed.signal),
    }
    this.#headers = options.authorization === '' ? {} : { authorization: options.authorization }
    this.#sendBurst = burstsTo(options.endpoint, this.#headers)
    this.#circuit = new Circuit({ address, clock, log, probe: () => this.#probe() })
  }

  get clock(): Clock {
    return this.#options.clock
  }

  close(): void {
    this.#closed.abort()
  }

  /** Makes a deadline for a call. If it is restarted for each chunk, it limits the time without data. 0 means no limit. */
  deadline(path: string, ms: number, outer?: AbortSignal): Deadline {
    const expired = () =>
      new ClusterError('IPFS_FAILED', { why: `IPFS did not answer (${path}) within ${formatGoDuration(ms)}` })
    return new Deadline(this.#options.clock, ms, { signal: outer, expired })
  }

  /** Gives the whole answer as JSON, checked with the schema. */
  async json<S extends z.ZodType>(schema: S, call: Call): Promise<z.output<S>> {
    const text = new TextDecoder().decode(await this.bytes(call))
    const parsed = schema.safeParse(parseJson(text))
    if (!parsed.success) {
      throw new ClusterError('IPFS_FAILED', { why: `IPFS request (${call.path}) answered ${text.slice(0, 200)}` })
    }
    return parsed.data
  }

  /** Gives the whole answer. It is empty if Kubo's error is a normal answer by `isAnswer`. */
  async bytes(call: Call): Promise<Uint8Array> {
    const answer = await this.#open(call)
    if (answer === undefined) return new Uint8Array()
    try {
      const bytes = await readAll(call.path, answer)
      this.#checkEnd(call, answer)
      return bytes
    } catch (err) {
      throw this.#transportFailure(call, err)
    } finally {
      answer.close()
    }
  }

  /**
   * Yields the objects of an answer as they arrive, one array for each chunk. Throws errors that come between them or
   * at the end. Yields nothing if Kubo's error is a normal answer by `isAnswer`.
   */
  async *objects<S extends z.ZodType>(schema: S, call: Call): AsyncGenerator<z.output<S>[]> {
    const answer = await this.#open(call)
    if (answer === undefined) return
    const lines = new JsonLines()
    let bytes = 0
    try {
      for (let chunk = await this.#next(call, answer); chunk; chunk = await this.#next(call, answer)) {
        yield lines.push(chunk).map((value) => checked(schema, call, value))
        bytes += chunk.length
        if (bytes < TURN_BYTES) continue
        bytes = 0
        await yieldToEventLoop()
      }
      yield lines.end().map((value) => checked(schema, call, value))
      this.#checkEnd(call, answer)
    } finally {
      answer.close()
    }
  }

  /** Asks many questions at once (burst.ts). Gives the text of the answers, which is empty after any failure. */
  async burst(paths: readonly string[]): Promise<string> {
    const { clock, log } = this.#options
    if (clock.monotonic() < this.#noBurstsUntil) return ''
    using deadline = this.deadline(`${paths.length} questions`, BURST_TIMEOUT_MS, this.#closed.signal)
    try {
      return await this.#sendBurst(
        paths.map((path) => `/api/v0/${path}`),
        deadline.signal,
      )
    } catch (err) {
      log.debug('IPFS has not answered questions that were sent at once: they are sent one by one', { err })
      this.#noBurstsUntil = clock.monotonic() + NO_BURSTS_MS
      return ''
    }
  }

  /** Sends the request. Undefined if Kubo's error is a normal answer by `isAnswer`. */
  async #open(call: Call): Promise<Answer | undefined> {
    const { signal } = call.deadline
    if (!this.#circuit.closed) await this.#circuit.pass(signal)
    signal.throwIfAborted()
    const headers = call.body === undefined ? this.#headers : { ...this.#headers, 'content-type': call.body.type }
    const request = { path: `/api/v0/${call.path}`, headers, body: call.body?.stream ?? null }
    let answer: Answer
    let refusal: Refusal | undefined
    try {
      answer = await post(this.#pools[call.kind], request, signal)
      refusal = await refusalOf(call.path, answer)
    } catch (err) {
      throw this.#transportFailure(call, err)
    }
    this.#circuit.answered()
    if (refusal === undefined) return answer
    const { message, text } = refusal
    if (message !== undefined && call.isAnswer?.(message)) return undefined
    if (message !== undefined) throw ipfsError(call, answer.status, message)
    const why = `IPFS request failed (is it running?) (${call.path}). Code ${answer.status}: ${text.slice(0, 1_000)}`
    throw new ClusterError('IPFS_FAILED', { why })
  }

  async #next(call: Call, answer: Answer): Promise<Buffer | undefined> {
    try {
      return await answer.next()
    } catch (err) {
      throw this.#transportFailure(call, err)
    }
  }

  /** When Kubo breaks off an answer, it ends like a complete one. Only this trailer shows the error. */
  #checkEnd(call: Call, answer: Answer): void {
    const failure = answer.trailers['x-stream-error']
    if (failure === undefined || call.isAnswer?.(String(failure))) return
    throw ipfsError(call, answer.status, String(failure))
  }

  /** If the deadline has ended the call, gives its reason. Any other error means that the daemon does not answer. */
  #transportFailure(call: Call, err: unknown): unknown {
    if (call.deadline.signal.aborted) return call.deadline.signal.reason
    if (err instanceof ClusterError) return err
    return this.#circuit.failed(err)
  }

  async #probe(): Promise<void> {
    using deadline = this.deadline('version', PROBE_TIMEOUT_MS)
    const request = { path: '/api/v0/version', headers: this.#headers, body: null }
    const answer = await post(this.#pools.short, request, deadline.signal)
    await refusalOf('version', answer)
    answer.close()
  }
}

interface Refusal {
  text: string
  /** The text of the error, if it comes from Kubo. */
  message: string | undefined
}

/** Reads the error of an answer. Undefined if it is not an error. Throws if a proxy could not reach the daemon. */
async function refusalOf(path: string, answer: Answer): Promise<Refusal | undefined> {
  const { status } = answer
  if (status === 200) return undefined
  const text = new TextDecoder().decode(await readAll(path, answer))
  const message = kuboError.safeParse(parseJson(text)).data?.Message
  if (message !== undefined || !PROXY_FAILURES.has(status)) return { text, message }
  throw new Error(`a proxy answers for it with code ${status}: ${text.slice(0, 200)}`)
}

async function readAll(path: string, answer: Answer): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  let size = 0
  for (let chunk = await answer.next(); chunk; chunk = await answer.next()) {
    size += chunk.length
    chunks.push(chunk)
    if (size <= MAX_ANSWER) continue
    answer.close()
    throw new ClusterError('IPFS_FAILED', { why: `IPFS request (${path}): endless answer` })
  }
  const [only] = chunks
  return chunks.length === 1 && only !== undefined ? only : Buffer.concat(chunks)
}

/** The text is the same as in Go, since users and dashboards may search for it. */
const ipfsError = (call: Call, status: number, message: string) =>
  new ClusterError('IPFS_FAILED', { why: `IPFS error (${call.path}). Code: ${status}. Message: ${message}` })

const checked = <S extends z.ZodType>(schema: S, call: Call, value: unknown): z.output<S> => {
  if (typeof value === 'object' && value !== null && Reflect.get(value, 'Type') === 'error') {
    throw ipfsError(call, 200, String(Reflect.get(value, 'Message')))
  }
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  throw new ClusterError('IPFS_FAILED', {
    why: `IPFS request (${call.path}) answered ${JSON.stringify(value).slice(0, 200)}`,
  })
}

const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
