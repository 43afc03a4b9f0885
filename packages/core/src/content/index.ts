/** The blocks in IPFS. */

export { ContentService } from './service.ts'
