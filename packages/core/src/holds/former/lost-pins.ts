import { type AbortOptions, type CidText, type Pin, pinOf } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import type { Orphans } from '@cluster/replica'
import { isPin, type Ledger } from '@cluster/replica'
import { storedBlocks } from './unconfirmed-blocks.ts'

export interface LostPinsDeps {
  readonly history: {
    readonly gracePeriods: {
      listPinned(options: AbortOptions): AsyncIterable<readonly (readonly [CidText, Pick<Pin, 'maxDepth'>])[]>
    }
    flush(): Promise<void>
  }
  readonly ledger: Pick<Ledger, 'get'>
  readonly orphans: Orphans | undefined
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'readBack' | 'pinLs' | 'isPrivate'>
}

/**
 * Returns the stored blocks of the content that this peer keeps outside the pinset, and whose pin IPFS has lost. The
 * tracker restores only the pins of the pinset, so nothing else protects them.
 */
export async function blocksOfLostPins(
  deps: LostPinsDeps,
  options: AbortOptions,
): Promise<ReadonlyMap<CidText, readonly CidText[]>> {
  const kept = new Map<CidText, readonly CidText[]>()
  let pinned: CidSet | undefined
  for await (const pin of keptOutsidePinset(deps, options)) {
    pinned ??= await pinsInIpfs(deps, options)
    const blocks = pinned.has(pin.cid) ? [] : await storedBlocks(deps.ipfs, pin, options)
    if (blocks.length > 0) kept.set(pin.cid, blocks)
  }
  pinned?.clear()
  return kept
}

async function* keptOutsidePinset(
  { history, ledger, orphans, ipfs }: LostPinsDeps,
  options: AbortOptions,
): AsyncGenerator<Pin> {
  await history.flush()
  for await (const chunk of history.gracePeriods.listPinned(options))
    for (const [cid, { maxDepth }] of chunk) if (isPin(await ledger.get(cid))) yield { ...pinOf(cid), maxDepth }
  // In any other node, an orphan without a pin is one that the operator has removed.
  if (ipfs.isPrivate()) for await (const cid of orphans?.list(options) ?? []) yield pinOf(cid)
}

async function pinsInIpfs({ ipfs }: LostPinsDeps, options: AbortOptions): Promise<CidSet> {
  const pinned = new CidSet()
  for await (const { cid } of ipfs.pinLs({ ...options, includesSuspect: true })) pinned.add(cid)
  return pinned
}
