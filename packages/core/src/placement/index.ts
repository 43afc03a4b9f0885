/** Which peers store which pin. */

export { Placement } from './service.ts'
