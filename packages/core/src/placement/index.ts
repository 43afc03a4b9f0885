/** Which peers store which pin. */

export { Closest } from './closest.ts'
export { Placement } from './service.ts'
