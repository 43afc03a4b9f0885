/** Fakes of what core gives this package, in a cluster of one peer. */

import { createImporter } from '@cluster/importer'
import { type AddOptions, type AddSource, type PeerId, pinOf, replicationOf } from '@cluster/interface'
import type { Progress, ProgressQuestion } from '@cluster/peer-kit/rpc'
import type { FakeIpfs } from '@cluster/testkit'
import type { Claims, Content, Holdings, Placement } from '../../src/ports.ts'
import type { UploadOptions } from '../../src/upload-owner.ts'

export const SELF: PeerId = '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m'

/** For a method that has no fake. */
export function needsCore(): never {
  throw new Error('this test needs a whole peer: it belongs in core')
}

export const claims: Claims = {
  handlersOf: () => ({
    bulk: needsCore,
    editPins: needsCore,
    undo: needsCore,
    history: needsCore,
    operations: needsCore,
  }),
  allocate: async () => ({ allocations: [SELF], gained: [], size: undefined }),
  isPastForMajority: () => true,
}

export const placement: Placement = {
  allocate: async () => [SELF],
  isUp: () => true,
  bestCandidates: () => [SELF],
  holdersToKeep: () => undefined,
  reserve() {},
  versions: { pinsOf: async () => [], holdersOf: () => [], intend() {} },
}

/** The peer has every CID at once, unless it is in `ipfs.stuck`. Each measures 10 bytes, as in `FakeIpfs`. */
export function holdingsOf(ipfs: FakeIpfs): Holdings {
  const progressOf = ({ cid, size }: ProgressQuestion): Progress =>
    ipfs.stuck.has(cid) ? { status: 'pinning' } : { status: 'pinned', ...(size && { bytes: 10, sizing: 'done' }) }
  return {
    ask: () => ({ reported: async (items) => items.map(({ question }) => new Map([[SELF, progressOf(question)]])) }),
    verdicts: {
      expectedPeers: () => [SELF],
      reachable: () => new Set([SELF]),
      byProgress: (_, answers, { minimum }) =>
        replicationOf(
          minimum,
          [...answers].map(([name, { status }]) => ({ name, state: status })),
        ),
    },
  }
}

/** Imports files into `ipfs` and calls their owner, without the checks and the copies of core's adder. */
export function contentOf(ipfs: FakeIpfs): Content {
  async function* add(sources: AsyncIterable<AddSource>, addOptions: AddOptions, { owner }: UploadOptions) {
    if (owner === undefined) needsCore()
    const roots = await createImporter(addOptions)(sources, {
      async put(cid, data) {
        owner.onBlock(data, cid)
        ipfs.blocks.set(cid.toString(), Uint8Array.from(data))
      },
      async emit() {},
    })
    const { name, metadata, expireAt, replicationFactorMin, replicationFactorMax } = addOptions
    for (const { cid, size } of roots) {
      const pin = pinOf(cid, { name, metadata, expireAt, replicationFactorMin, replicationFactorMax })
      const { version, loss } = (await owner.pin(pin, { size })) ?? {}
      const output = { name: '', cid, bytes: undefined, size: BigInt(size), allocations: [] }
      yield { ...output, ...(version && { version }), ...(loss && { loss }) }
    }
  }
  return {
    add,
    addCar: needsCore,
    addBlocks: needsCore,
    addJoined: needsCore,
    missingBlocks: needsCore,
    hold: needsCore,
    fileAt: needsCore,
    dagAt: needsCore,
    entriesAt: needsCore,
  }
}
