/** What other packages' tests and the docs' generators take from this package. It is neither built nor published. */
export { UPLOAD_TYPE } from '../src/contract/content-types.ts'
export { openApiDocument } from '../src/contract/openapi.ts'
export { encodeParts } from '../src/contract/upload-frames.ts'
export { STATUS } from '../src/http/error-status.ts'
export { ALLOCATED, pinStatusOf } from '../src/pinning-service/pin-status.ts'
export { routesOf } from '../src/pinning-service/plugin.ts'
export { INTERCEPTED } from '../src/proxy/handler.ts'
export { OVERVIEW } from './busy-cluster.ts'
