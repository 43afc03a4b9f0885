import { readFile } from 'node:fs/promises'
import { type Finding, warn } from '../doctor/finding.ts'
import { peerstorePath } from '../peer/settings.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, a gateway that had restarted served what its peer had stored, without waiting for the others. */
export async function returningGateway({ config, folder, self }: UpgradedPeer): Promise<Finding | undefined> {
  if (config.api.gateway === undefined) return undefined
  const known = await readFile(peerstorePath(folder, config), 'utf8').catch((err: NodeJS.ErrnoException) =>
    err.code === 'ENOENT' ? '' : Promise.reject(err),
  )
  const others = new Set(known.match(/(?<=\/(?:p2p|ipfs)\/)\w+$/gm)).difference(new Set([self]))
  const isRaft = config.consensus.raft !== undefined
  // One of two voters has every committed write.
  if (others.size < (isRaft ? 2 : 1)) return undefined
  return warn(
    'gateway',
    `after the upgrade, the gateway of a restarted peer answers 503 until the peer has caught up, which ${isRaft ? 'needs a quorum' : 'takes 30 seconds if it reaches no trusted peer'}`,
    'restart one peer at a time, and let load balancers probe /ipfs/bafkqaaa',
  )
}
