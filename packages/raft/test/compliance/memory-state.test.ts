import { MemoryState } from '@cluster/raft'
import { stateMachineSuite } from '@cluster/raft/testing'

/** A command is the byte `a` followed by the number to add. */
const sum = (total: number, [sign, number = 0]: Uint8Array): number => (sign === 97 ? total + number : total)

stateMachineSuite({
  name: 'MemoryState',
  create: async () => new MemoryState(0, sum),
  destroy: async () => undefined,
  command: (n) => Uint8Array.of(97, n),
  content: async (state) => (state instanceof MemoryState ? state.value : undefined),
})
