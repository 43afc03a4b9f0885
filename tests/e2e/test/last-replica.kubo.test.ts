import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { allocationsOf, gatedCluster, membersOf } from '../src/gated-cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'

const FILES = ['one', 'two', 'three']
const withKubos = (count: number) => gatedCluster(count, () => Kubo.start())

/** Returns the CIDs that a Kubo has not pinned. Uses one request, to capture the state right after a command exits. */
async function missingIn(kubo: Kubo, cids: readonly string[]): Promise<string[]> {
  const pins = await (await fetch(`${kubo.url}/pin/ls?type=recursive`, { method: 'POST' })).text()
  return cids.filter((cid) => !pins.includes(cid))
}

/** Runs a command that cannot finish, and expects it to time out. */
async function expectWaiting(peer: Peer, ...command: string[]): Promise<void> {
  const { code, stdout, stderr } = await peer.ctl('--timeout', '2', ...command)
  expect(code, `${command.join(' ')} has reported success: ${stderr}`).not.toBe(0)
  expect(stdout + stderr).toMatch(/deadline|time/i)
}

it.each([
  ['drain', 'drain'],
  ['drain', 'rm'],
  ['rm', 'rm'],
])('after an interrupted `peers %s`, `peers %s` waits until another peer holds the pins', async (first, second) => {
  const { cluster, member, addFiles, start } = await withKubos(2)
  const [staying, leaving] = [member(0), member(1)]
  await start()
  const cids = await addFiles(FILES, leaving)
  staying.gate.close()

  const interrupted = staying.peer.startCtl('peers', first, leaving.peer.id)
  await within(20_000, cluster.peers, async () => {
    for (const cid of cids) expect(await allocationsOf(staying.peer, cid)).toContain(staying.peer.id)
  })
  expect((await interrupted.interrupt()).code).not.toBe(0)

  await expectWaiting(staying.peer, 'peers', second, leaving.peer.id)
  expect(await membersOf(staying.peer)).toContain(leaving.peer.id)
  expect(await missingIn(staying.kubo, cids)).toEqual(cids)
  expect(await missingIn(leaving.kubo, cids)).toEqual([])

  const repeated = staying.peer.startCtl('peers', second, leaving.peer.id)
  staying.gate.open()
  expect(await repeated.ended).toMatchObject({ code: 0 })
  expect(await missingIn(staying.kubo, cids)).toEqual([])
  expect((await membersOf(staying.peer)).includes(leaving.peer.id)).toBe(second === 'drain')
})

it('content added while `peers rm` is waiting ends up on a remaining peer', async () => {
  const { cluster, member, addFiles, start } = await withKubos(2)
  const [staying, leaving] = [member(0), member(1)]
  await start()
  const slow = await addFiles(['slow'], leaving)
  staying.gate.close()
  const removal = staying.peer.startCtl('peers', 'rm', leaving.peer.id)
  await within(20_000, cluster.peers, async () => expect(staying.gate.held).toBeGreaterThan(0))

  const added: string[] = []
  const onLeaving: string[] = []
  for (let n = 0; n < 10; n++) {
    const cid = await addText(staying.peer, 'file', `added meanwhile ${n}`, '&replication=1')
    added.push(cid)
    if ((await allocationsOf(staying.peer, cid)).includes(leaving.peer.id)) onLeaving.push(cid)
  }
  // Also add a file through the departing peer, and explicitly allocate the file to that peer.
  added.push(await addText(leaving.peer, 'file', 'insisted', `&replication=1&user-allocations=${leaving.peer.id}`))
  expect(removal.isRunning).toBe(true)

  staying.gate.open()
  expect(await removal.ended).toMatchObject({ code: 0 })
  expect({ missing: await missingIn(staying.kubo, [...slow, ...added]), onLeaving }).toEqual({
    missing: [],
    onLeaving: [],
  })
})

it('with the default replication, `peers rm` of the old machine waits until the new one holds the pins', async () => {
  const { member, addFiles, start } = await withKubos(2)
  const [old, fresh] = [member(0), member(1)]
  await start([old.peer])
  const cids = await addFiles(FILES)
  fresh.gate.close()
  fresh.peer.start({ args: ['--bootstrap', old.peer.address] })
  await fresh.peer.ready()

  await expectWaiting(fresh.peer, 'peers', 'rm', old.peer.id)
  expect(await membersOf(fresh.peer)).toContain(old.peer.id)
  expect(await missingIn(fresh.kubo, cids)).toEqual(cids)

  const removal = fresh.peer.startCtl('peers', 'rm', old.peer.id)
  fresh.gate.open()
  expect(await removal.ended).toMatchObject({ code: 0 })
  expect(await missingIn(fresh.kubo, cids)).toEqual([])
  expect(await old.peer.exited()).toBe(0)
})

it('a pin whose only holder has failed is reported as unavailable everywhere, even after reallocation', async () => {
  const { cluster, member, addFiles, start } = await withKubos(3)
  const [{ peer }, other, holder] = [member(0), member(1), member(2)]
  const [port] = await freePorts(1)
  peer.setup.env.CLUSTER_METRICS_ENABLESTATS = 'true'
  peer.setup.env.CLUSTER_METRICS_PROMETHEUSENDPOINT = `/ip4/127.0.0.1/tcp/${port}`
  for (const each of cluster.peers)
    await each.configure({
      'cluster.monitor_ping_interval': '1s',
      'cluster.repin_grace_period': '1s',
      'monitor.pubsubmon.check_interval': '1s',
    })
  await start()
  const [lost = ''] = await addFiles(['lost'], holder)
  const [healthy = ''] = await addFiles(['healthy'], member(0), other)
  const listed = async (flag: string) => (await peer.ctlOk('status', flag)).match(/^\w+(?= \|)/gm) ?? []
  const ready = async (of: Peer) => JSON.parse(await (await fetch(`${of.restUrl}/health/ready`)).text())
  const expectCounts = (count: number) =>
    within(40_000, cluster.peers, async () => {
      for (const each of [peer, other.peer])
        expect(await ready(each)).toMatchObject({
          ready: true,
          replicas: { under_replicated: count, unavailable: count },
        })
    })

  await Promise.all([holder.peer.kill(), holder.kubo.kill()])
  await within(40_000, cluster.peers, async () =>
    expect((await allocationsOf(peer, lost)).filter((id) => id !== holder.peer.id)).toHaveLength(1),
  )
  expect(await listed('--scarce')).toEqual([lost])
  await expectCounts(1)

  expect(await listed('--under-replicated')).toEqual([lost])
  expect(await listed('--unavailable')).toEqual([lost])
  const status = await peer.ctl('status')
  expect(status.stderr).toMatch(/1 pin is under-replicated.*\n1 pin is unavailable/)
  expect(status.stdout.match(/Replicas: .*/g)).toEqual(['Replicas: 0 of 1 | UNAVAILABLE'])
  expect((await peer.service(['status'])).stdout).toMatch(/1 pin under-replicated.*1 pin unavailable/s)
  const verified = await peer.ctl('verify', lost)
  expect(verified.code).toBe(1)
  expect(verified.stdout).toMatch(new RegExp(`${lost}.*(unavailable|replica)`))
  expect(await peer.ctlOk('health', 'alerts')).toMatch(/pins_unavailable.*\b1 pin/)
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  for (const name of ['under_replicated', 'unavailable', 'scarce'])
    expect(metrics).toMatch(new RegExp(`^ipfscluster_pins_${name} 1$`, 'm'))

  const refusal = await peer.ctl('peers', 'rm', holder.peer.id)
  expect(refusal.code).not.toBe(0)
  expect(refusal.stdout + refusal.stderr).toContain(`may have the last replica of 1 pin: ${lost}`)
  const removal = await peer.ctl('peers', 'rm', '--force', holder.peer.id)
  expect(removal.code).toBe(0)
  expect(removal.stderr).toMatch(new RegExp(`WARNING: 1 pin may lose its last replica.*\\n.*${lost}`))
  expect(await listed('--unavailable')).toEqual([lost])
  // All members are reachable now, so the exit code of `verify` depends only on the state of the given pin.
  expect(await peer.ctl('verify', lost)).toMatchObject({ code: 1 })
  expect(await peer.ctl('verify', healthy)).toMatchObject({ code: 0 })

  // The failed peer's disk was not lost, so rejoining that peer makes the content available again.
  await holder.kubo.restart()
  holder.peer.start({ args: ['--bootstrap', peer.address] })
  await expectCounts(0)
  expect(await listed('--under-replicated')).toEqual([])
  expect(await peer.ctl('verify', lost)).toMatchObject({ code: 0 })
})
