/** The blocks in IPFS. */

export type { UploadOwner } from './adder/job.ts'
export { ContentService } from './service.ts'
