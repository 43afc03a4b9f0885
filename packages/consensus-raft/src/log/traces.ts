import type { SessionHooks } from '@cluster/interface'
import type { StateMachine } from '@cluster/raft'
import { withMethods } from '@cluster/runtime'
import { decodeLogOp } from './log-op.ts'
import { traceOf } from './trace-context.ts'

/** Wraps the state machine, so that `onTrace` receives the trace of each log entry before the entry is applied. */
export const withTraces = (state: StateMachine, onTrace: NonNullable<SessionHooks['onTrace']>): StateMachine =>
  withMethods(state, {
    apply: (entries) => {
      for (const { index, data } of entries) {
        const trace = traceOf(data)
        const cid = trace === undefined ? undefined : cidOf(data)
        if (trace !== undefined && cid !== undefined) onTrace(cid, index, trace)
      }
      return state.apply(entries)
    },
  })

function cidOf(command: Uint8Array): string | undefined {
  try {
    // Decode a copy of the command. The original carries a cached decoded form that can be used only once, and the
    // pinset needs it next.
    return decodeLogOp(Uint8Array.from(command)).pin.cid
  } catch {
    // Skip an invalid entry silently. The pinset ignores it too, and logs a warning.
    return undefined
  }
}
