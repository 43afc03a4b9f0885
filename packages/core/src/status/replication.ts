import { type GlobalPinInfo, isEverywhere, rulesOf, type StateReader, TrackerStatus } from '@cluster/interface'
import type { Holdings } from '../holdings/service.ts'
import { needsReplicas } from '../holdings/suspects.ts'
import type { HealthMonitor } from './health.ts'

/** Implements the option `withReplication` of `ClusterApi.statusAll`. Healthy pins are not read from the pinset. */
export async function* withReplication(
  { state, holdings }: { readonly state: StateReader; readonly holdings: Pick<Holdings, 'verdicts'> },
  health: HealthMonitor,
  lists: AsyncIterable<readonly GlobalPinInfo[]>,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const judged = async (info: GlobalPinInfo): Promise<GlobalPinInfo | []> => {
    const pin = await state.get(info.cid)
    if (pin === undefined) return info
    return needsReplicas(pin) ? { ...info, replication: holdings.verdicts.byStatus(pin, info) } : []
  }
  for await (const infos of lists) {
    const known = holdings.verdicts.knownPeers()
    const isHealthy = (info: GlobalPinInfo) =>
      !rulesOf(info).isInline &&
      !health.wasUnderReplicated(info) &&
      (isEverywhere(info) ? known : info.allocations).every(
        (peer) => info.peerMap.get(peer)?.status === TrackerStatus.pinned,
      )
    const listed = (info: GlobalPinInfo) => {
      if (!isHealthy(info)) return judged(info)
      holdings.verdicts.noteStored({ cid: info.cid, timestamp: info.created }, info)
      return info
    }
    yield (await Promise.all(infos.map(listed))).flat()
  }
}
