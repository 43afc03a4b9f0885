import { PinType } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { beforeEach, expect } from 'vitest'
import type { DashboardTab } from '../../src/dashboard-tab.ts'
import type { Peer } from '../../src/peer.ts'
import { cidOf } from '../../src/pins.ts'
import { currentStage, PATIENT, type Stage } from './stage.ts'

/** Makes each test start with an empty pinset, and with all members ready to take pins. */
export function restoreBeforeEach(): void {
  beforeEach(async () => {
    const { api, cluster } = currentStage()
    const members = new Set((await api.overview()).peers.map(({ peer }) => peer))
    for (const peer of cluster.peers) if (members.has(peer.id) && !peer.running) peer.start()
    await eventually(async () => {
      expect((await api.overview()).peers.filter(({ status }) => status?.ready)).toHaveLength(members.size)
      // The allocator skips a peer until that has published its metrics.
      const factors = { replicationFactorMin: members.size, replicationFactorMax: members.size }
      await api.pinDryRun(cidOf('any content'), factors)
    }, PATIENT)
    const pins = await Array.fromAsync(api.allocations(PinType.all))
    await Promise.all(pins.map(({ cid }) => api.unpin(cid)))
    await api.purge()
  })
}

/** A peer that is neither the first one nor the leader. It can fail without an election, and without `api`. */
export async function followerOf({ api, cluster, peer }: Stage): Promise<Peer> {
  const { leader } = await api.ready()
  return cluster.peers.find((each) => each !== peer && each.id !== leader && each.running) as Peer
}

/** The badge of a pin in the list, if it has this level and text. */
export const badgeOf = (ui: DashboardTab, name: string, level: 'ok' | 'warn' | 'bad', text: string | RegExp) =>
  ui.page
    .getByRole('row')
    .filter({ has: ui.link(name) })
    .locator(`.badge.${level}`, { hasText: text })
