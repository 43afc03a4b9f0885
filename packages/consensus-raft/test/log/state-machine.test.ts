import { pinOf } from '@cluster/interface'
import { memoryStores } from '@cluster/pinset'
import { stateMachineSuite } from '@cluster/raft/testing'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { encodeLogOp } from '../../src/log/log-op.ts'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf } from '../commands.ts'
import { pinsOf } from './pin-state.suite.ts'

const states = new Set<PinState>()

stateMachineSuite({
  name: 'the pin state',
  create: async () => {
    const state = await PinState.open({ stores: memoryStores(), clock: new VirtualClock(), logger: new MemoryLogger() })
    states.add(state)
    return state
  },
  destroy: async (stateMachine) => {
    for (const state of states) if (state === stateMachine) await state.close()
  },
  command: (n) => encodeLogOp({ type: n % 4 === 3 ? 'unpin' : 'pin', pin: pinOf(cidOf(n % 7), { name: `${n}` }) }),
  content: async (stateMachine) => {
    for (const state of states) if (state === stateMachine) return pinsOf(state)
    throw new Error('not made here')
  },
})
