import type { AbortOptions, CidText, GatewaySource, SiteApi, StateChange, TakedownApi } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { BlockOwners } from '@cluster/peer-kit/rpc'
import type { Workers } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { BlockSource, type BlockSourceDeps } from './blocks/source.ts'
import { RootProvider, type RootProviderDeps } from './providing/root-provider.ts'
import { assertRecordsKnown } from './records.ts'
import { type SiteDeps, SiteService } from './sites/service.ts'
import { type TakedownDeps, TakedownService } from './takedowns/service.ts'

/** `state` waits until the peer has caught up. What a gateway reads comes from `consensus.pinset`, which needs no quorum. */
export type PublishingDeps = SiteDeps &
  Omit<TakedownDeps, 'open' | 'openRecord'> &
  Omit<BlockSourceDeps, 'readiness' | 'divergence'> &
  Pick<RootProviderDeps, 'ipfs'> & {
    readonly ipfs: Pick<IpfsPort, 'announcesRoots'>
    /** Runs the block index, which a gateway also needs before `workers` start. */
    readonly indexWorkers: Workers
  }

export interface Publishing {
  /** What an HTTP gateway serves. */
  readonly gatewaySource: Required<GatewaySource>
  /** For administrators, who see and remove the sites of all accounts. */
  readonly sites: SiteApi
  /** The sites of one account. The caller checks the scopes. */
  sitesOf(account: string): Omit<SiteApi, 'grant'>
  readonly takedowns: TakedownApi
  /** Answers the gateway of another peer. */
  ownersOf(cid: CidText, options: AbortOptions): Promise<BlockOwners>
  /** Call this when the pinset has changed. */
  apply(changes: readonly StateChange[]): void
  /** Call this when IPFS has finished fetching a pin. */
  fetched(cid: CidText): void
  stop(): Promise<void>
}

/** Builds what a peer serves and announces to the public. It reads nothing before the first request. */
export function createPublishing(deps: PublishingDeps): Publishing {
  const { consensus, reader } = deps
  const blocks = new BlockSource({
    ...deps,
    state: consensus.pinset,
    readiness: consensus.readiness,
    divergence: () => consensus.divergence(),
    workers: deps.indexWorkers,
  })
  const takedowns = new TakedownService({
    ...deps,
    open: (cid, options) => blocks.open(cid, options),
    openRecord: (cid, options) => blocks.open(cid, { ...options, includesRecords: true }),
  })
  const isTakenDown = async (cid: CidText, options?: AbortOptions) =>
    (await takedowns.denylist(options)).blocks(`/ipfs/${cid}`)
  const sites = new SiteService(deps, async (cid, options) => ({
    cid,
    isServed: (await blocks.isPublished(cid)) && !(await isTakenDown(cid, options)),
  }))
  const provider = deps.ipfs.announcesRoots()
    ? new RootProvider({
        ...deps,
        state: consensus.pinset,
        hasExpired: (pin) => blocks.hasExpired(pin),
        isTakenDown: (cid, signal) => isTakenDown(cid, { signal }),
        readBlock: async (pin, cid, signal) => reader.open('cluster', pin)(parseCid(cid), { signal }),
      })
    : undefined
  /** A link, a site or an account may have been stopped while this peer was away. */
  const whenBack = async <T>({ signal }: AbortOptions = {}, read: () => Promise<T>): Promise<T> => {
    assertRecordsKnown(deps)
    await deps.policy.applyMissed(signal ? { signal } : {})
    return read()
  }
  return {
    gatewaySource: {
      // The options are copied, so that no caller can open the records.
      open: (root, { isLocal = false, budgetBytes, signal } = {}) => {
        const options = { isLocal, budgetBytes, ...(signal && { signal }) }
        return whenBack(options, () => blocks.open(root, options))
      },
      openPublished: (root, options) => whenBack(options, () => blocks.openPublished(root, options)),
      resolveSite: (address, options) => whenBack(options, () => sites.resolve(address, options)),
      denylist: (options) => whenBack(options, () => takedowns.denylist(options)),
    },
    sites: sites.api,
    sitesOf: (account) => sites.of(account),
    takedowns,
    ownersOf: (cid, options) => blocks.ownersOf(cid, options),
    apply(changes) {
      blocks.apply(changes)
      provider?.apply(changes)
    },
    fetched(cid) {
      blocks.fetched(cid)
      provider?.consider(cid)
    },
    async stop() {
      await takedowns.stop()
      await blocks.stop()
    },
  }
}
