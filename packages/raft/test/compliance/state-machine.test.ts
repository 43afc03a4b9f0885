import { stateMachineSuite } from '../../src/testing/state-machine-suite.ts'
import { MapMachine, set } from '../node/map-machine.ts'

const machines = new WeakMap<object, MapMachine>()

stateMachineSuite({
  name: 'MapMachine',
  create: async () => {
    const machine = new MapMachine()
    machines.set(machine, machine)
    return machine
  },
  destroy: async () => undefined,
  command: (n) => set(`key ${n % 7}`, `value ${n}`),
  content: async (machine) => new Map(machines.get(machine)?.map),
})
