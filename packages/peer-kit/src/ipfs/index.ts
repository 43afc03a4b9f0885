export { ipfsPortOf, spacePortOf } from './adapt.ts'
export {
  hasPinRecord,
  hasRoot,
  isPinned,
  isPinnedDirectly,
  isPinnedRecursively,
  isRootPinned,
  storedBlock,
} from './lookups.ts'
export type { GuardedIpfs, IpfsPort, IpfsRemoval } from './port.ts'
