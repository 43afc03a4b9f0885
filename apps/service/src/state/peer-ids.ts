import { UsageError } from '@cluster/cli'
import { storedPeerNames, typedPeerId } from '@cluster/core'
import { findPeer, hasPeerIdForm, type Logger, namedPeerText, type PeerId } from '@cluster/interface'
import { modeOf } from '../config/consensus.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'

/**
 * Parses a comma-separated list of peers: IDs, multiaddresses that end in one, or names and ID prefixes of the peers
 * that the stopped peer knew. `refusal` words the UsageError.
 */
export async function peerIdsIn(
  text: string,
  { config, logger }: Pick<LoadedPeer, 'config'> & { readonly logger: Logger },
  refusal: (item: string, cause: unknown) => string,
): Promise<readonly PeerId[]> {
  const lookUp = async (item: string): Promise<PeerId> => {
    const { name, folder } = modeOf(config)
    const peer = findPeer(item, await storedPeerNames(folder.path, { hasMembership: name === 'raft' }))
    logger.info(`using peer ${namedPeerText(peer)}`)
    return peer.id
  }
  const ids: PeerId[] = []
  for (const item of text.split(',').map((each) => each.trim())) {
    if (item === '') continue
    try {
      ids.push(item.startsWith('/') || hasPeerIdForm(item) ? typedPeerId(item) : await lookUp(item))
    } catch (err) {
      throw new UsageError(refusal(item, err))
    }
  }
  return ids
}
