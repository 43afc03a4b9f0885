import { executionAsyncResource } from 'node:async_hooks'

const kept: object[] = []

/**
 * Node makes an object for each `process.nextTick`, several for each request. If V8 collects garbage in an idle process, where no
 * such object is alive, it forgets their layout. From then on each call takes eight times as long (Node 24). So one is kept.
 */
export const keepTicksFast = (): void => process.nextTick(() => kept.push(executionAsyncResource()))
