export { command } from './entries.ts'
export { type StateMachineSuite, stateMachineSuite } from './state-machine-suite.ts'
export { type StorageSuite, storageSuite } from './storage-suite.ts'
export { type TransportSuite, type TransportUnderTest, transportSuite } from './transport-suite.ts'
