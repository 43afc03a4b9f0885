import type { CidText, StateChange, Tracing } from '@cluster/interface'
import type { GuardedIpfs } from '@cluster/peer-kit/ipfs'
import { lru } from '@cluster/runtime/lru'

/** Maximum traces kept for pins that are waiting for IPFS. */
const TRACES_MAX = 10_000

/** Attaches the IPFS work for a pin to the trace of the request that created the pin, on whichever peer that was. */
export class TracedPins {
  readonly #tracing: Tracing
  /** The trace of each pin, with the index of the log entry that wrote it. */
  readonly #traces = lru<{ readonly trace: string; readonly index: number }>(TRACES_MAX)

  constructor(tracing: Tracing) {
    this.#tracing = tracing
  }

  /** Saves the trace of the write at `index`. Call this before the write reaches `forgetFormer`. */
  readonly record = (cid: CidText, index: number, trace: string): void => {
    this.#traces.set(cid, { trace, index })
  }

  /** Drops the traces of pins that an untraced request has since overwritten. */
  forgetFormer(changes: readonly StateChange[]): void {
    for (const change of changes) {
      if (change.type === 'replaced') continue
      const cid = change.type === 'pin' ? change.pin.cid : change.cid
      if (this.#traces.peek(cid)?.index !== change.index) this.#traces.delete(cid)
    }
  }

  /** Returns a view of IPFS that creates a span for each pin. */
  ipfs(ipfs: GuardedIpfs): GuardedIpfs {
    return {
      ...ipfs,
      pin: (pin, options) => this.#step(pin.cid, () => ipfs.pin(pin, options)),
      pinLocal: async (cids, options) => {
        const work = ipfs.pinLocal(cids, options)
        // Record a span for each traced CID. Errors are ignored here, since `await work` below throws the same error.
        for (const cid of cids) if (this.#traces.has(cid)) this.#step(cid, () => work).catch(() => undefined)
        await work
      },
    }
  }

  #step(cid: CidText, run: () => Promise<void>): Promise<void> {
    return this.#tracing.step('IPFS: pin', run, { parent: this.#traces.peek(cid)?.trace, fields: { cid } })
  }
}
