import { executionAsyncResource } from 'node:async_hooks'

const kept: object[] = []

/**
 * Works around a V8 slowdown of `process.nextTick`, which runs several times per request. Node allocates an object for
 * each call. If garbage is collected while none of these objects is alive, as in an idle process, V8 drops their hidden
 * class, and every later call takes eight times as long (Node 24). This function keeps one of them alive.
 */
export const keepTicksFast = (): void => process.nextTick(() => kept.push(executionAsyncResource()))
