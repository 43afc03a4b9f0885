export { pinningService } from './plugin.ts'
export type {
  /** @deprecated Use `PinningServiceDeps`. */
  PinningServiceDeps as PinningServiceParts,
} from './service.ts'
export { createPinningService, type PinningService, type PinningServiceDeps } from './service.ts'
