import { executionAsyncResource } from 'node:async_hooks'

const kept: object[] = []

/**
 * Node allocates an object for each `process.nextTick` call, several per request. If V8 collects garbage in an idle
 * process while none of them is alive, it drops their hidden class, and every later call takes eight times as long
 * (Node 24). Keeping one alive prevents that.
 */
export const keepTicksFast = (): void => process.nextTick(() => kept.push(executionAsyncResource()))
