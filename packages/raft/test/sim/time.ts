/** One tick, in simulation time units. */
export const tick = 1000
