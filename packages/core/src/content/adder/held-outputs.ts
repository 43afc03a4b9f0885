import type { AddedOutput, AddOptions } from '@cluster/interface'

/** Bounds the memory of the held results, of which there can be about a thousand. Beyond that, the oldest are sent. */
const WEIGHT_MAX = 256 * 1024
const weightOf = ({ name }: AddedOutput): number => 256 + name.length

/** Whether the importer's result is for a top-level entry, which gets a pin. */
export const isRoot = ({ name }: Pick<AddedOutput, 'name'>, { wrap, format }: AddOptions): boolean =>
  format === 'car' || (wrap ? name === '' : !name.includes('/'))

/**
 * Holds back the results of an add until its pins are committed, because clients take a root's CID as proof of success.
 * The results keep their order, so those that follow a held one are held too.
 */
export class HeldOutputs {
  readonly #send: (output: AddedOutput) => Promise<void>
  readonly #held: AddedOutput[] = []
  #weight = 0

  constructor(send: (output: AddedOutput) => Promise<void>) {
    this.#send = send
  }

  async push(output: AddedOutput, awaitsCommit = false): Promise<void> {
    if (output.cid !== undefined && (awaitsCommit || this.#held.length > 0)) {
      this.#held.push(output)
      this.#weight += weightOf(output)
      while (this.#weight > WEIGHT_MAX && this.#held.length > 1) await this.#sendOldest()
      return
    }
    // Progress cannot wait, and clients expect it after the previous file's result. The last root is still to come.
    if (output.bytes !== undefined) await this.release()
    await this.#send(output)
  }

  async release(): Promise<void> {
    while (this.#held.length > 0) await this.#sendOldest()
  }

  async #sendOldest(): Promise<void> {
    const output = this.#held.shift()
    if (output === undefined) return
    this.#weight -= weightOf(output)
    await this.#send(output)
  }
}
