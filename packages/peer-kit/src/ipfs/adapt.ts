import type { Block, Clock, IpfsConnector } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { keepable } from '@cluster/runtime/buffers'
import { completeConnector } from './connector.ts'
import { customAdapter } from './custom.ts'
import { embeddedAdapter } from './embedded.ts'
import { kuboAdapter } from './kubo.ts'
import type { Adapter, IpfsPort, IpfsRemoval } from './port.ts'

const EMBEDDED = embeddedAdapter(customAdapter)
/** A user's node can run in the peer's process and still have other users. */
const SHARED_EMBEDDED = embeddedAdapter(kuboAdapter)

/** Chooses by what a connector declares, not by its class, since users wrap ours. */
function adapterOf(connector: Pick<IpfsConnector, 'isEmbedded' | 'ownerOf'>): Adapter {
  const isShared = connector.ownerOf !== undefined
  if (connector.isEmbedded) return isShared ? SHARED_EMBEDDED : EMBEDDED
  return isShared ? kuboAdapter : customAdapter
}

/** Each member of the connector is read when it is used, since `start` may define it. So is the choice of the adapter. */
export function ipfsPortOf(connector: IpfsConnector, clock: Clock = systemClock): IpfsPort & IpfsRemoval {
  const adapter = () => adapterOf(connector)
  return {
    ...completeConnector(connector, clock),
    blockPut: async (blocks, options) =>
      connector.blockPut('keepsNoBytes' in connector.blockPut ? blocks : await collected(blocks), options),
    namedPins: (options) => adapter().namedPins(connector, options),
    mayHaveUnnamedPins: () => adapter().mayHaveUnnamedPins(connector),
    isPrivate: () => adapter().isPrivate(connector),
    holdsOrphan: (cid, options) => adapter().holdsOrphan(connector, cid, options),
    acceptsAnyDag: () => adapter().acceptsAnyDag(connector),
    stopsWithPeer: () => adapter().stopsWithPeer(connector),
    fetchesPinsTogether: () => adapter().fetchesPinsTogether(connector),
    leaseProtection: (lease) => adapter().leaseProtection(connector, lease),
    awaitCollectable: (pinning, options) => adapter().awaitCollectable(connector, pinning, options),
    collectsConcurrently: () => adapter().collectsConcurrently(connector),
    pauseForCollection: (pinning, options) => adapter().pauseForCollection(connector, pinning, options),
    protectsRemains: (pin, options) => adapter().protectsRemains(connector, pin, options),
    spaceLimit: (space) => adapter().spaceLimit(connector, space),
    workingSpace: (capacity) => adapter().workingSpace(capacity),
    diskAdvice: () => adapter().diskAdvice(connector),
  }
}

/**
 * Reads a batch to its end for a user's connector. The source may free each block once the next is asked for, call the
 * connector, and throw. That connector may keep blocks for ever, take one call at a time, and wrap errors.
 */
async function collected(blocks: AsyncIterable<Block>): Promise<AsyncIterable<Block>> {
  const copies = await Array.fromAsync(blocks, (block) => {
    const data = keepable(block.data)
    return data === block.data ? block : { cid: block.cid, data }
  })
  return ReadableStream.from(copies)
}

/** The part of the port that measures space, for the public functions that take no more of a connector. */
export const spacePortOf = (
  connector: Pick<IpfsConnector, 'repoStat' | 'isEmbedded'>,
): Pick<IpfsPort, 'repoStat' | 'workingSpace'> => ({
  repoStat: (options) => connector.repoStat(options),
  workingSpace: (capacity) => adapterOf(connector).workingSpace(capacity),
})
