import { executionAsyncResource } from 'node:async_hooks'

const kept: object[] = []

/**
 * Works around a V8 slowdown of `process.nextTick`, which runs several times per request. Node allocates an object for
 * each call. In an idle process, garbage collection may run while none of these objects is alive. V8 then drops their
 * hidden class, and every later call takes eight times as long (Node 24). To prevent that, this function keeps one such
 * object alive.
 */
export const keepTicksFast = (): void => process.nextTick(() => kept.push(executionAsyncResource()))
