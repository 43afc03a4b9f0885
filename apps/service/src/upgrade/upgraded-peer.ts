import type { PeerId } from '@cluster/interface'
import type { Environment } from '../config/environment.ts'
import type { LoadedConfig } from '../config/load.ts'

/** What the check of a change knows about the peer. Its old release may still be running. */
export interface UpgradedPeer extends Pick<LoadedConfig, 'config'> {
  /** The configuration directory. */
  readonly folder: string
  readonly self: PeerId | undefined
  readonly env: Environment
}
