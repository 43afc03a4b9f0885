/*
 * The part of `@cluster/testkit` that imports no other package. The testkit depends on `interface` and `runtime`, so
 * their tests import this package instead. All other tests get the same names from the testkit.
 */

export * from './clock.ts'
export * from './logger.ts'
export * from './memory-files.ts'
export * from './needs.ts'
export * from './random.ts'
export * from './unprivileged.ts'
