import type { RestoredPin, RestoreOptions } from './backup.ts'
import type { ConfigReload, ConfigValue } from './config-reload.ts'
import type { PeerId } from './pin.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/** Backup, restore and configuration of a peer. The methods are optional, so other implementations may omit them. */
export interface OperatorApi {
  /**
   * Streams the pinset as of one log entry, one pin per line, ordered by CID. The last line is a trailer with metadata
   * and a checksum.
   */
  backup?(options?: AbortOptions): AsyncIterable<string>
  /** Restores the pinset from a backup. Changes nothing before the whole backup is verified. Throws BACKUP_DAMAGED. */
  restore?(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /** Reloads this peer's configuration and applies the settings that can change at run time. Throws CONFIG_INVALID. */
  reloadConfig?(): Promise<ConfigReload>
  /**
   * Returns the settings of a peer. Throws RPC_NOT_AUTHORIZED if that peer does not support the call, as with Go peers.
   */
  peerConfig?(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]>
}
