import { TrackerStatus, type Verdict } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { ctl, ctlOk } from '../src/outage/ctl.ts'
import { clientOf, type Member, until } from '../src/outage/peers.ts'
import { startRealPeers } from '../src/outage/real-peers.ts'
import { testTable } from '../src/outage/run-table.ts'
import { type Factor, SteadyUploads } from '../src/outage/uploads.ts'

describe('under steady uploads, with one of three peers stopped', () =>
  testTable('stopped', startRealPeers, 'with daemons'))

/** A pin with factor 1 is unavailable while its peer is down. Nothing else may speak against the stop. */
async function expectSafeToStop(through: Member, member: Member, settled: ReadonlyMap<string, Factor>): Promise<void> {
  const { code, stdout, stderr } = await ctl(through, ['--json', 'peers', 'check', member.name])
  const { reasons, pins }: Verdict = JSON.parse(stdout).stop
  expect(code, stdout + stderr).toBe(pins.count === 0 ? 0 : 4)
  expect(reasons.filter((reason) => !reason.includes('would be unavailable'))).toEqual([])
  expect(pins.examples.filter(({ cid }) => settled.get(cid) === 2)).toEqual([])
}

it('a rolling restart by the manual fails no upload through the peers that are up, and leaves no pin short', async () => {
  await using peers = await startRealPeers()
  const uploads = new SteadyUploads(peers)
  uploads.start(1)
  uploads.start(2)
  try {
    const waiting = new Set(peers.members)
    while (waiting.size > 0) {
      const settled = new Map(uploads.acknowledged)
      await uploads.next(4)
      // The current leader goes first, so that at least one restart needs an election.
      const roles = await Promise.all([...waiting].map(async (each) => (await clientOf(each).ready()).role))
      const member = [...waiting][Math.max(0, roles.indexOf('leader'))]
      const others = peers.members.filter((each) => each !== member)
      const [through] = others
      if (member === undefined || through === undefined) throw new Error('expected three peers')
      waiting.delete(member)
      uploads.during = `the restart of ${member.name}`

      await expectSafeToStop(through, member, settled)
      await ctlOk(through, ['peers', 'maintenance', member.name, '--for', '2h'])
      await uploads.useOnly(others)
      await peers.begin('stopped', member)
      await uploads.next(8)
      member.peer.start()
      expect(await member.peer.service(['status', '--wait', '1m'])).toMatchObject({ code: 0 })
      await ctlOk(through, ['peers', 'maintenance', '--undo', member.name])
      await uploads.useOnly(peers.members)
    }
  } finally {
    await uploads.stop()
  }
  expect(uploads.faults).toEqual([])

  const [first] = peers.members
  if (first === undefined) throw new Error('expected three peers')
  const client = clientOf(first)
  for (const [cid, factor] of uploads.acknowledged) {
    const allocated = async () => (await client.allocation(cid, { consistent: true })).allocations
    await uploads.assertReplicas(cid, factor, await allocated())
    await until(peers, async () => {
      const allocations = await allocated()
      await uploads.assertReplicas(cid, Math.max(factor, allocations.length), allocations)
      const { peerMap } = await client.status(cid)
      for (const id of allocations) expect(peerMap.get(id)?.status, `${cid} on ${id}`).toBe(TrackerStatus.pinned)
    })
  }
})
