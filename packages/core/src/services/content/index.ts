/** Adds, reads, verifies and garbage-collects content. */

export { type AdminUpload, add, addCar } from './adder/add.ts'
export type { AddDeps } from './adder/deps.ts'
export { addBlocks } from './adder/incremental.ts'
export { addInput } from './adder/input.ts'
export type { Pinned, UploadOwner } from './adder/job.ts'
export type { FilesDeps } from './files.ts'
export { collectGarbage, collectLocalGarbage, collectUnattended, collectWithProgress } from './gc.ts'
export { dagAt, entriesAt, fileAt } from './lazy-files.ts'
export { totalRepoStat } from './repo-stat.ts'
export { verifyAll, verifyHere } from './verify.ts'
