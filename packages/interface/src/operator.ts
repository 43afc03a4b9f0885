import type { RestoredPin, RestoreOptions } from './backup.ts'
import type { ConfigReload, ConfigValue } from './config-reload.ts'
import type { PeerId } from './pin.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/**
 * Backup, restore and configuration of a peer. The methods are optional, so that other implementations may leave them
 * out.
 */
export interface OperatorApi {
  /**
   * The pinset as it was after one log entry: the text of a file, with a pin in each line, in the order of the CIDs. Its last
   * line tells what it is, and has a checksum.
   */
  backup?(options?: AbortOptions): AsyncIterable<string>
  /** Restores the pinset from a backup. Changes nothing before the whole backup is verified. Throws BACKUP_DAMAGED. */
  restore?(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /**
   * Reads the configuration of this peer again, and applies the settings that can change while it runs. Throws
   * CONFIG_INVALID.
   */
  reloadConfig?(): Promise<ConfigReload>
  /** The settings of a peer. Throws RPC_NOT_AUTHORIZED for a peer without this call, such as a Go peer. */
  peerConfig?(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]>
}
