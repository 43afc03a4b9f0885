import type { AbortOptions, Pin } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { unlessAborted } from '@cluster/runtime'

export type Dag = Pick<Pin, 'cid' | 'maxDepth'>

export interface RunningCollection extends Disposable {
  /** The connector's `takeNeeded`. Undefined if the node has to be paused instead. */
  readonly takeNeeded: (() => readonly Dag[]) | undefined
}

/**
 * Lets one collection run at a time, and tells it of the DAGs that become needed meanwhile
 * (docs/internals/content.md#garbage-collection).
 */
export class Collections {
  readonly #ipfs: Pick<IpfsPort, 'collectsConcurrently'>
  #running: { readonly ended: Promise<void>; readonly needed: Dag[] | undefined } | undefined

  constructor(ipfs: Pick<IpfsPort, 'collectsConcurrently'>) {
    this.#ipfs = ipfs
  }

  /** Whether a collection is running that learns of nothing after its start. */
  get isExclusive(): boolean {
    return this.#running !== undefined && this.#running.needed === undefined
  }

  /** Waits for the previous collection. Call this before the new one catches up with the pinset. */
  async begin({ signal }: AbortOptions): Promise<RunningCollection> {
    while (this.#running !== undefined) await unlessAborted(this.#running.ended, signal)
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    const needed: Dag[] | undefined = this.#ipfs.collectsConcurrently() ? [] : undefined
    this.#running = { ended, needed }
    return {
      takeNeeded: needed && (() => needed.splice(0)),
      [Symbol.dispose]: () => {
        this.#running = undefined
        resolve()
      },
    }
  }

  /** Has a concurrent collection keep what is stored of a DAG. */
  keep({ cid, maxDepth }: Dag): void {
    this.#running?.needed?.push({ cid, maxDepth })
  }

  /**
   * Resolves once the running collection can delete no more of a DAG. The next one knows every pin that was committed
   * before this call.
   */
  async protect(dag: Dag, { signal }: AbortOptions): Promise<void> {
    if (this.#running?.needed !== undefined) this.keep(dag)
    else if (this.#running !== undefined) await unlessAborted(this.#running.ended, signal)
  }
}
