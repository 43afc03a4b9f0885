import { releaseBallastToOpen } from '@cluster/core'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import { type LoadedConfig, loadConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { displayConfig } from '../config/write.ts'
import { during } from '../failure.ts'
import { type Identity, loadIdentity } from '../identity.ts'
import { warningLine } from './start-warnings.ts'

export interface LoadedPeer {
  config: ServiceConfig
  identity: Identity
}

/** A `LoadedPeer` with what else is known about its configuration. */
export type PeerWithOrigins = LoadedPeer & Pick<LoadedConfig, 'origins' | 'goDatastores'>

/**
 * Loads the configuration and identity from the configuration directory and logs any warnings. Error messages start
 * with `error loading configurations`.
 */
export async function loadPeer(
  { folder, env, logger, loadConfig: load }: Session,
  say: (text: string) => void,
): Promise<PeerWithOrigins> {
  return during('loading configurations', async () => {
    const loaded: LoadedConfig = await (load ?? loadConfig)({ folder, env, logger })
    for (const warning of loaded.warnings) logger.child('cluster').warn(warningLine(warning))
    const identity = await loadIdentity({ folder, env, legacy: loaded.legacyIdentity, notice: say })
    if (logger.child('config').debugEnabled()) logger.child('config').debug(displayConfig(loaded.config))
    return { config: loaded.config, origins: loaded.origins, goDatastores: loaded.goDatastores, identity }
  })
}

/**
 * Like `loadPeer`, but also finishes any change to the peer's files that was interrupted by a crash, and makes room
 * on a full disk. The caller must hold the lock on the configuration directory.
 */
export async function loadLockedPeer(session: Session, say: (text: string) => void): Promise<PeerWithOrigins> {
  const peer = await loadPeer(session, say)
  const { folder } = modeOf(peer.config)
  await releaseBallastToOpen(folder.path)
  await during('loading state', () => folder.settle())
  return peer
}
