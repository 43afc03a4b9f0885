export { pinningService } from './plugin.ts'
export { createPinningService, type PinningService, type PinningServiceDeps } from './service.ts'
