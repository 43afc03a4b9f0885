/** Reads and changes of the pinset. */

export { PinService } from './service.ts'
export { PartPins } from './shards/part-pins.ts'
