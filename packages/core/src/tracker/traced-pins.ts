import type { CidText, IpfsConnector, StateChange, Tracing } from '@cluster/interface'
import type { StateMachine } from '@cluster/raft'
import { decodeLogOp } from '../state/log-op.ts'
import { traceOf } from '../state/trace-context.ts'
import { withMethods } from '../with-methods.ts'

/** So many pins are remembered until IPFS is asked to make them. */
const REMEMBERED = 10_000

/** Makes what IPFS does for a pin a part of the request that has pinned it, on whatever peer that was. */
export class TracedPins {
  readonly #tracing: Tracing
  /** With the log entry that has written the pin. */
  readonly #traces = new Map<CidText, { readonly trace: string; readonly index: number }>()

  constructor(tracing: Tracing) {
    this.#tracing = tracing
  }

  /** Wraps the state machine: it notes the trace of each entry before listeners hear of its pin. */
  state(state: StateMachine): StateMachine {
    return withMethods(state, {
      apply: (entries) => {
        for (const { index, data } of entries) this.#note(index, data)
        return state.apply(entries)
      },
    })
  }

  /** For pins that were written again by a request that is not traced. */
  forgetFormer(changes: readonly StateChange[]): void {
    for (const change of changes) {
      if (change.type === 'replaced') continue
      const cid = change.type === 'pin' ? change.pin.cid : change.cid
      if (this.#traces.get(cid)?.index !== change.index) this.#traces.delete(cid)
    }
  }

  /** The same connector, which tells of each pin. */
  ipfs(ipfs: IpfsConnector): IpfsConnector {
    const { pinLocal } = ipfs
    return withMethods(ipfs, {
      pin: (pin, options) => this.#step(pin.cid, () => ipfs.pin(pin, options)),
      ...(pinLocal && {
        pinLocal: async (cids, options) => {
          const work = pinLocal.call(ipfs, cids, options)
          // `await work` below throws the same error.
          for (const cid of cids) if (this.#traces.has(cid)) this.#step(cid, () => work).catch(() => undefined)
          await work
        },
      }),
    })
  }

  #note(index: number, command: Uint8Array): void {
    const trace = traceOf(command)
    if (trace === undefined) return
    let cid: CidText
    try {
      // Of a copy: the decoded command that is kept with the original is for the pinset.
      cid = decodeLogOp(Uint8Array.from(command)).pin.cid
    } catch {
      // The pinset ignores it, too, and says so.
      return
    }
    this.#traces.delete(cid)
    this.#traces.set(cid, { trace, index })
    const [oldest] = this.#traces.keys()
    if (this.#traces.size > REMEMBERED && oldest !== undefined) this.#traces.delete(oldest)
  }

  #step(cid: CidText, run: () => Promise<void>): Promise<void> {
    return this.#tracing.step('IPFS: pin', run, { parent: this.#traces.get(cid)?.trace, fields: { cid } })
  }
}
