import { defaultHistorySettings } from '@cluster/peer-kit'
import { createCapacity, type ReplicaCapacity } from '@cluster/replica'
import { AutoGc } from '../../holds/index.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { CommonParts } from './common.ts'

export interface CapacityInputs {
  readonly ports: Pick<PeerPorts, 'ipfs' | 'logger' | 'sizes' | 'stateDisk' | 'freeBytes'>
  readonly config: Pick<PeerSettings, 'tracker' | 'disk'>
  readonly common: CommonParts
}

export interface CapacityParts extends ReplicaCapacity {
  /** Undefined unless this peer frees space by itself. */
  readonly autoGc: AutoGc | undefined
}

/** The space of the IPFS node, and the pending operations and removed content, on which its measurements depend. */
export async function wireCapacity(inputs: CapacityInputs): Promise<CapacityParts> {
  const { ports, config } = inputs
  const { self, clock, random, remote, history, metricStore } = inputs.common
  const { traced, members, pinset, policy, needs, workers, settings } = inputs.common
  const autoGc = await openAutoGc(inputs)
  const parts = createCapacity({
    self,
    autoGc,
    state: pinset,
    ipfs: ports.ipfs,
    sizes: ports.sizes,
    stateDisk: ports.stateDisk,
    freeBytes: ports.freeBytes,
    config: config.disk,
    trackerConfig: config.tracker,
    grace: history.grace,
    needs,
    traced,
    policy,
    remote,
    metrics: (name) => metricStore.latest(name, members()),
    isLive: (peer) => metricStore.isValid('ping', peer) && members().includes(peer),
    isEverywhere: () => settings.replicationFactorMin < 0 && members().length > 1,
    workers,
    random,
    clock,
    logger: ports.logger,
  })
  return { ...parts, autoGc }
}

async function openAutoGc({ ports, common }: CapacityInputs): Promise<AutoGc | undefined> {
  const { settings, history, pinset, rawIpfs, clock, graceClock } = common
  if (!settings.autoGc || !rawIpfs.canAutoCollect()) {
    history.autoGc = undefined
    await history.flush()
    return undefined
  }
  const { gracePeriodMs } = settings.history ?? defaultHistorySettings
  return AutoGc.open({
    history,
    state: pinset,
    gracePeriodMs,
    ipfs: rawIpfs,
    clock,
    steadyClock: graceClock,
    logger: ports.logger.child('diskinfo'),
  })
}
