import { ALL, account, ROOT } from '@cluster/account-service/harness'
import { type AddOptions, type AddSource, type Operations, PinKey } from '@cluster/interface'
import { addOptions, once } from '@cluster/testkit'
import { clockOffBy, pass, run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { Peers } from '../history/peers.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const DAY = 86_400_000

function save(api: Operations, text: string, everyMs: number | undefined, more: Partial<AddOptions> = {}) {
  const source: AddSource = { type: 'file', path: 'file', content: once(text) }
  const metadata = {
    [PinKey.savedFrom]: 'laptop:/home/docs',
    ...(everyMs !== undefined && { [PinKey.savedEvery]: `${everyMs}` }),
  }
  const options = addOptions({ name: 'docs', keep: 'inherit', metadata, ...more })
  return Array.fromAsync(api.add(ReadableStream.from([source]), options))
}

/** A peer whose clock skips the days. */
async function start() {
  const off = { ms: 0 }
  const { cluster } = await virtualPeer({ clock: clockOffBy(off) })
  /** The summaries after some more days. */
  async function after(days: number): Promise<string[]> {
    await pass(2_000)
    off.ms += days * DAY
    const { conditions = [] } = await run(cluster.overview())
    return conditions.flatMap(({ name, summary }) => (name === 'ClusterSaveOverdue' ? summary : []))
  }
  return { cluster, after }
}

it('an unchanged night counts as a run, a missed one is reported, and the next run ends that', async () => {
  const { cluster, after } = await start()
  await run(save(cluster, 'same', DAY))
  for (const _ of [1, 2, 3]) {
    expect(await after(1)).toEqual([])
    await run(save(cluster, 'same', undefined))
  }
  expect(await after(2)).toEqual([
    expect.stringMatching(/"docs", from "laptop:\/home\/docs", .* run was at 2026-01-04/),
  ])
  await run(save(cluster, 'same', undefined))
  expect(await after(0)).toEqual([])
})

it.each(['an interval of 0', 'its removal', 'the suspension of its account'])('%s ends the alert', async (how) => {
  const { cluster, after } = await start()
  const alice = await account(cluster, 'alice')
  const version = (await run(save(alice, 'text', DAY))).at(-1)?.version ?? ''
  expect(await after(2)).toEqual([expect.stringContaining('of the account alice')])
  if (how === 'its removal') await run(alice.requests.remove(version))
  else if (how === 'an interval of 0') await run(save(alice, 'text', 0))
  else await run(cluster.accounts.setSuspended('alice', true, ROOT))
  expect(await after(2)).toEqual([])
})

it('nights that are all incomplete are reported', async () => {
  const { cluster, after } = await start()
  await run(save(cluster, 'whole', DAY))
  for (const text of ['part', 'part']) {
    expect(await after(1)).toEqual([])
    await run(save(cluster, text, DAY, { isIncomplete: true }))
  }
  expect(await after(0.6)).toEqual([expect.stringContaining('its last complete run was at 2026-01-01')])
})

it('a run with the clock a year ahead neither silences the alert, nor outlasts the next run', async () => {
  const { cluster, after } = await start()
  await after(365)
  await run(save(cluster, 'first', DAY))
  expect(await after(-365)).toEqual([expect.stringContaining('is dated in the future')])
  await run(save(cluster, 'first', DAY))
  expect([await after(1), await after(1)]).toEqual([[], [expect.stringContaining('its last run was at 2026-01-01')]])
})

it('all peers report it, also after a restart and a new leader, and one without a leader does not guess', async () => {
  const peers = await Peers.start(3)
  await peers.run(save(peers.at(0).cluster.viewOf('admin', ALL), 'text', 1_000))
  await peers.pass(2_500)
  const seenBy = async (at: number) => {
    const { present, unknown } = await peers.run(peers.at(at).cluster.conditions())
    return unknown.includes('ClusterSaveOverdue')
      ? 'unknown'
      : present.some(({ name }) => name === 'ClusterSaveOverdue')
  }
  const leader = peers.ids.indexOf(peers.at(0).cluster.peerStatus().leader ?? '')
  await peers.stop(leader)
  await peers.pass(5_000)
  await peers.resume(leader)
  for (const at of [0, 1, 2]) await peers.run(peers.at(at).membership.whenReady())
  expect([await seenBy(0), await seenBy(1), await seenBy(2)]).toEqual([true, true, true])
  for (const at of [1, 2]) await peers.stop(at)
  await peers.pass(5_000)
  expect(await seenBy(0)).toBe('unknown')
})
