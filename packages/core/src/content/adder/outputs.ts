import type { AddedOutput, AddOptions, CidText, PeerId } from '@cluster/interface'
import { checkUploadedName } from '@cluster/publishing'
import { Channel } from '@cluster/runtime'

/** An item of the importer: the result for a file or directory, or progress, which has no CID. */
export type Imported = Omit<AddedOutput, 'allocations'>
/** A promise while the upload has yet to be allocated. It never rejects. */
export type Allocations = readonly PeerId[] | Promise<readonly PeerId[]>
type Item = Imported & { readonly allocations: Allocations | undefined }

/** Bounds the held items, and those that the client has yet to read, to about a thousand each. */
const WEIGHT_MAX = 256 * 1024
const weightOf = ({ name }: Item): number => 256 + name.length

/**
 * The response to an add. The last root's result is held back until its pin and its copies exist, because clients take that CID
 * as proof of success. Results keep their order, so those that follow a held one are held too.
 */
export class Outputs implements AsyncIterable<AddedOutput> {
  readonly #options: Pick<AddOptions, 'wrap' | 'format' | 'metadata'>
  readonly #holdsAll: boolean
  readonly #sent = new Channel<Item>(WEIGHT_MAX, weightOf)
  readonly #held: Item[] = []
  #weight = 0

  constructor(options: Pick<AddOptions, 'wrap' | 'format' | 'metadata'>, holdsAll = false) {
    this.#options = options
    this.#holdsAll = holdsAll
  }

  async *[Symbol.asyncIterator](): AsyncIterator<AddedOutput> {
    for await (const item of this.#sent) yield { ...item, allocations: await item.allocations }
  }

  /** Adds an item of the importer. Throws PUBLISH_REFUSED. */
  async report(output: Imported, allocations: Allocations): Promise<void> {
    if (output.cid === undefined) return this.push({ ...output, allocations: undefined })
    await this.moreFollows()
    const { wrap, format } = this.#options
    const isRoot = format === 'car' || (wrap ? output.name === '' : !output.name.includes('/'))
    if (isRoot) checkUploadedName(output.cid, output.name, this.#options)
    await this.push({ ...output, allocations }, this.#holdsAll || isRoot)
  }

  async push(item: Item, awaitsCommit = false): Promise<void> {
    if (item.cid !== undefined && (awaitsCommit || this.#held.length > 0)) {
      this.#held.push(item)
      this.#weight += weightOf(item)
      while (this.#weight > WEIGHT_MAX && this.#held.length > 1) await this.#sendOldest()
      return
    }
    // Progress cannot wait, and clients expect it after the previous file's result. The last root is still to come.
    if (item.bytes !== undefined) await this.#release()
    await this.#sent.push(item)
  }

  /** Call this when the upload has another entry, which shows that no result so far was its last root. */
  async moreFollows(): Promise<void> {
    if (!this.#holdsAll) await this.#release()
  }

  /** Corrects the results that are still held, among them that of the root. */
  reallocate(from: Allocations, allocations: Allocations): void {
    for (const [i, item] of this.#held.entries())
      if (item.allocations === from) this.#held[i] = { ...item, allocations }
  }

  /**
   * Adds to the last result, whichever root it is of, since clients take that for the outcome. The client of an
   * incremental upload may have sent none.
   */
  async amendLast(
    cid: CidText | undefined,
    facts: Pick<AddedOutput, 'kept' | 'keptName' | 'singleCopy' | 'version' | 'loss'>,
  ): Promise<void> {
    const last = this.#held.at(-1)
    const isOther = facts.version !== undefined && last?.cid !== cid
    if (last !== undefined && !isOther) this.#held[this.#held.length - 1] = { ...last, ...facts }
    else await this.push({ name: '', cid, bytes: undefined, size: undefined, allocations: undefined, ...facts }, true)
  }

  /** Call this after the commit. */
  async finish(): Promise<void> {
    await this.#release()
    this.#sent.close()
  }

  fail(why: unknown): void {
    this.#sent.close(why ?? new Error('failed'))
  }

  async #release(): Promise<void> {
    while (this.#held.length > 0) await this.#sendOldest()
  }

  async #sendOldest(): Promise<void> {
    const item = this.#held.shift()
    if (item === undefined) return
    this.#weight -= weightOf(item)
    await this.#sent.push(item)
  }
}
