import type { IpfsConnector } from '@cluster/interface'
import { type GuardedIpfs, type IpfsRemoval, ipfsPortOf } from '../../src/ipfs/index.ts'

/** Completes a fake that has only the methods that its test calls. It counts as guarded, since it has no disk to fill. */
export const completeFake = (fake: Partial<IpfsConnector> = {}): GuardedIpfs & IpfsRemoval => ({
  ...ipfsPortOf(fake as IpfsConnector),
  isSpaceGuarded: true,
})
