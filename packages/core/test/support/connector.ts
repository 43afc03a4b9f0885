import type { IpfsConnector } from '@cluster/interface'
import { withMethods } from '@cluster/runtime'
import { completeConnector, type GuardedConnector } from '../../src/common/connector.ts'

/** Completes a fake that has only the methods that its test calls. It counts as guarded, since it has no disk to fill. */
export const completeFake = (fake: Partial<IpfsConnector> = {}): GuardedConnector =>
  withMethods(completeConnector(fake as IpfsConnector) as GuardedConnector, { isSpaceGuarded: true })
