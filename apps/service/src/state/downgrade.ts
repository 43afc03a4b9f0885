import { resolve } from 'node:path'
import type { Session } from '../commands/base-command.ts'
import { during } from '../failure.ts'
import { assertOwnRepository } from '../peer/ipfs.ts'
import { withStoppedPeer } from './with-peer.ts'

/** Converts the repository of a stopped peer's embedded node for releases before 1.1.0. */
export const downgradePeer = (session: Session, say: (text: string) => void): Promise<void> =>
  withStoppedPeer(session, say, async ({ config }) => {
    const { embedded } = config.ipfs_connector
    if (embedded === undefined) return session.logger.info('this peer has no embedded IPFS node: nothing to convert')
    const { downgradeRepo } = await import('@cluster/ipfs-connector/embedded')
    const folder = resolve(session.folder, embedded.folder)
    await during('opening the IPFS repository', () => assertOwnRepository(config, session.folder))
    await during('converting the IPFS repository', () => downgradeRepo(folder, session.logger))
    session.logger.info('earlier releases can open the IPFS repository now', { folder })
  })
