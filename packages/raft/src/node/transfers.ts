import type { ClusterError } from '@cluster/interface'
import type { NodeId, RaftInput, Refusal } from '../core/types.ts'

type TransferInput = Extract<RaftInput, { type: 'transfer' }>

/**
 * The contexts (correlation IDs) of leadership transfers start at this number, so that they never collide with those of
 * proposals.
 */
const FIRST_CONTEXT = 2 ** 52

/** Tracks callers waiting for a leadership transfer. */
export class Transfers {
  readonly #waiting = new Map<number, { resolve(): void; reject(err: unknown): void }>()
  #queued: TransferInput[] = []
  #nextContext = FIRST_CONTEXT

  add(to: NodeId | undefined): Promise<void> {
    const context = this.#nextContext++
    this.#queued.push({ type: 'transfer', context, to })
    return new Promise((resolve, reject) => this.#waiting.set(context, { resolve, reject }))
  }

  take(): readonly TransferInput[] {
    if (this.#queued.length === 0) return this.#queued
    const taken = this.#queued
    this.#queued = []
    return taken
  }

  /** Fails the leadership transfer that the core refused. Returns false if the refused request was not a transfer. */
  onRefused({ context }: Refusal, error: ClusterError): boolean {
    const waiting = this.#waiting.get(context)
    this.#waiting.delete(context)
    waiting?.reject(error)
    return waiting !== undefined
  }

  onDeposed(): void {
    for (const { resolve } of this.#waiting.values()) resolve()
    this.#waiting.clear()
  }

  end(error: ClusterError): void {
    for (const { reject } of this.#waiting.values()) reject(error)
    this.#waiting.clear()
    this.#queued = []
  }
}
