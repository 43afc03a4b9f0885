import { executionAsyncResource } from 'node:async_hooks'

const kept: object[] = []

/**
 * Keeps `process.nextTick` fast by holding on to one of the objects that Node allocates for each call (several per
 * request). If V8 collects garbage while no such object is alive, as in an idle process, it drops their hidden class.
 * Every later `nextTick` call then takes eight times as long (Node 24).
 */
export const keepTicksFast = (): void => process.nextTick(() => kept.push(executionAsyncResource()))
