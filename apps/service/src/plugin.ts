import type { PeerId } from '@cluster/interface'
import type { Session } from './commands/base-command.ts'
import type { ServiceConfig } from './config/schema.ts'
import { loadPeer as load } from './daemon/load-peer.ts'

/**
 * This is the `@cluster/service/plugin` module. Plugins import it to use the same classes and functions as the running
 * program.
 */
export { Args, Flags, UsageError } from '@cluster/cli'
export { ClusterError, errorText, isClusterError } from '@cluster/interface'
export { BaseCommand, type Session } from './commands/base-command.ts'

/**
 * A peer's configuration and identity as plugins see them. The type omits the private key, so that plugins do not have
 * to install libp2p's types.
 */
export interface LoadedPeer {
  config: ServiceConfig
  identity: { id: PeerId }
}

/**
 * Loads the configuration and identity of a peer, whether or not it is running. `say` receives notices for the user.
 */
export const loadPeer: (session: Session, say: (text: string) => void) => Promise<LoadedPeer> = load
