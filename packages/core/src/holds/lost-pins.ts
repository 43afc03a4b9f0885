import type { AbortOptions, CidText } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import type { GracePeriod, History, Hold, HoldSource, Ledger, Orphans } from '@cluster/replica'
import { isPin } from '@cluster/replica'

export interface LostPinsDeps {
  readonly history: Pick<History, 'gracePeriods' | 'flush'>
  readonly ledger: Pick<Ledger, 'get'>
  readonly orphans: Pick<Orphans, 'list' | 'has'> | undefined
  readonly ipfs: Pick<IpfsPort, 'pinLs' | 'isPrivate'>
}

/**
 * Holds the content that this peer keeps outside the pinset, and whose pin IPFS has lost. The tracker restores only the
 * pins of the pinset, so nothing else protects it.
 */
export function lostPins({ history, ledger, orphans, ipfs }: LostPinsDeps): HoldSource {
  const holdOf = (root: CidText, period?: GracePeriod): Hold => ({
    root,
    depth: period?.maxDepth ?? -1,
    reason: 'lost-pin',
    until: period?.until || undefined,
    operations: period?.operations,
  })
  // In any other node, an orphan without a pin is one that the operator has removed.
  const ownOrphans = () => (ipfs.isPrivate() ? orphans : undefined)

  async function* keptOutsidePinset(options: AbortOptions): AsyncGenerator<Hold> {
    await history.flush()
    for await (const chunk of history.gracePeriods.listPinned(options))
      for (const [cid, period] of chunk) if (isPin(await ledger.get(cid))) yield holdOf(cid, period)
    for await (const cid of ownOrphans()?.list(options) ?? []) yield holdOf(cid)
  }

  return {
    reasons: ['lost-pin'],
    async lookUp(root) {
      const period = history.gracePeriods.getPinned(root)
      if (period !== undefined && isPin(await ledger.get(root))) return holdOf(root, period)
      return ownOrphans()?.has(root) ? holdOf(root) : undefined
    },
    async *list(options) {
      let pinned: CidSet | undefined
      for await (const hold of keptOutsidePinset(options)) {
        pinned ??= await pinsIn(ipfs, options)
        if (!pinned.has(hold.root)) yield [hold]
      }
      pinned?.clear()
    },
  }
}

async function pinsIn(ipfs: LostPinsDeps['ipfs'], options: AbortOptions): Promise<CidSet> {
  const pinned = new CidSet()
  for await (const { cid } of ipfs.pinLs({ ...options, includesSuspect: true })) pinned.add(cid)
  return pinned
}
