import type { PeerId } from '@cluster/interface'
import type { Session } from './commands/base-command.ts'
import type { ServiceConfig } from './config/schema.ts'
import { loadPeer as load } from './daemon/load-peer.ts'

/** The module `@cluster/service/plugin` for plugins. They share these parts with the program. */
export { Args, Flags, UsageError } from '@cluster/cli'
export { ClusterError, errorText, isClusterError } from '@cluster/interface'
export { BaseCommand, type Session } from './commands/base-command.ts'

/** These types leave out the private key. Otherwise plugins would have to install the types of libp2p. */
export interface LoadedPeer {
  config: ServiceConfig
  identity: { id: PeerId }
}

/** Loads the configuration and the identity of a peer, whether it runs or not. `say` gets notices for the user. */
export const loadPeer: (session: Session, say: (text: string) => void) => Promise<LoadedPeer> = load
