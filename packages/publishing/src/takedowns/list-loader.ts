import {
  type AbortOptions,
  type BlockReader,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type Logger,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { parseList } from './list-parser.ts'
import { RuleList } from './rule-list.ts'
import { readList } from './stored-lists.ts'

const RETRY_MIN_MS = 250
const RETRY_MAX_MS = 10_000

export interface LoaderDeps {
  /** Like `GatewaySource.open`, but for the content of records, which clients cannot open. */
  readonly openRecord: (cid: CidText, options: AbortOptions) => Promise<BlockReader>
  readonly clock: Clock
  readonly logger: Logger
}

/** Keeps the rules of one imported list in memory. A version stays in force until the next one has been read. */
export class ListLoader {
  rules: RuleList | undefined
  /** Resolves when the first attempt to read the wanted version has ended. */
  attempted = Promise.resolve()
  readonly #deps: LoaderDeps
  readonly #name: string
  #wanted: CidText = ''
  #failure: string | undefined
  #control = new AbortController()

  constructor(deps: LoaderDeps, name: string) {
    this.#deps = deps
    this.#name = name
  }

  /** The error for requests while there are no `rules`. */
  get error(): ClusterError {
    const state = this.#failure === undefined ? 'is still being read' : `cannot be read (${this.#failure})`
    const why = `the gateway serves nothing while the denylist "${this.#name}" ${state}. If this lasts, import the list again, or remove it`
    return new ClusterError('CONTENT_UNAVAILABLE', { cid: this.#wanted, why })
  }

  load(cid: CidText): void {
    if (cid === this.#wanted) return
    this.stop()
    this.#wanted = cid
    this.#failure = undefined
    this.#control = new AbortController()
    const { promise, resolve } = Promise.withResolvers<void>()
    this.attempted = promise
    this.#control.signal.addEventListener('abort', () => resolve())
    // It rejects only when it is stopped.
    this.#readUntilDone(cid, resolve, this.#control.signal).catch(() => {})
  }

  stop(): void {
    this.#control.abort()
  }

  async #readUntilDone(cid: CidText, onAttempt: () => void, signal: AbortSignal): Promise<void> {
    const { openRecord, clock, logger } = this.#deps
    for (let delayMs = RETRY_MIN_MS; ; delayMs = Math.min(2 * delayMs, RETRY_MAX_MS)) {
      try {
        const list = new RuleList()
        const bytes = readList(await openRecord(cid, { signal }), parseCid(cid), { signal })
        const rules = await parseList(bytes, (rule) => list.add(rule), { signal })
        signal.throwIfAborted()
        this.rules = list
        return logger.info('gateway: read a denylist', { list: this.#name, cid, rules })
      } catch (err) {
        signal.throwIfAborted()
        const effect = this.rules === undefined ? 'nothing is served' : 'its former version stays in force'
        if (errorText(err) !== this.#failure)
          logger.error(`gateway: cannot read a denylist, so ${effect}; retrying`, { list: this.#name, cid, err })
        this.#failure = errorText(err)
      } finally {
        onAttempt()
      }
      await pause(clock, delayMs, signal)
    }
  }
}
