/** Adds, reads, verifies and garbage-collects content. */

export { add, addCar } from './adder/add.ts'
export type { AddDeps } from './adder/deps.ts'
export { addBlocks } from './adder/incremental.ts'
export { addJoined } from './adder/join.ts'
export type { FilesDeps } from './files.ts'
export { collectLocalGarbage, collectUnattended } from './gc.ts'
export { contentHandlers, type Uploads } from './handlers.ts'
export { dagAt, entriesAt, fileAt } from './lazy-files.ts'
