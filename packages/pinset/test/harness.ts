/** What the tests of other packages take from this one. It is neither built nor published. */
export { PinSum } from '../src/digest.ts'
export { metaPut } from '../src/pin-level.ts'
export { asStored } from '../src/pin-record.ts'
export { pinFromJson } from '../src/read-pin-json.ts'
export { fromHex, toHex, vectors } from './golden-vectors.ts'
export type { Change } from './memory-state.ts'
export { compareCids, MemoryState } from './memory-state.ts'
export { cidOf, PEERS } from './samples.ts'
