/** The blocks in IPFS. */

export type { UploadOwner } from './adder/add.ts'
export { ContentService } from './service.ts'
